using System.Collections.Concurrent;
using System.Globalization;
using System.Text;
using Akka.Actor;
using Akka.Actor.Dsl;
using Akka.Persistence.Journal;
using ShardedKv.Actors.Threads;
using ShardedKv.Core.Requests;
using ShardedKv.Node.Data;
using ShardedKv.Persistence.Tests.Entities;
using ShardedKv.Persistence.Tests.Repairs;
using ShardedKv.TestKit;
using ShardedKv.Testing.Journals;

namespace ShardedKv.Persistence.Tests.Model;

/// <summary>Takes the real journal, projections, collections and reminders through a random life of an application, and
/// compares what they have made with a recount of the events.</summary>
/// <remarks>The store's clock is virtual, so locks expire, rollbacks end and reminders fall due when the test says so.
/// The seed fixes the steps, but not how threads interleave. SKV_SEED and SKV_SEEDS choose other seeds.</remarks>
[Trait("Category", "Long")]
public sealed class ProjectionModelTests : DoubleSpec
{
    private const int Steps = 120;
    private const string Name = ModelShop.Projection;

    /// <summary>No event makes this key, so a rebuild deletes it.</summary>
    private const string Junk = "log/junk";

    private readonly SetClock _clock = new(new(2030, 1, 1, 0, 0, 0, TimeSpan.Zero));
    private readonly Dictionary<string, List<Happening>> _events = [];
    private readonly List<(ActorSystem System, FaultyLink Link, int Version)> _members = [];
    private readonly List<Task> _builds = [];
    private readonly List<string> _story = [];
    private readonly HashSet<string> _erased = [];
    private readonly HashSet<string> _haveDeleted = [];

    /// <summary>An actor for each customer, which only recovers. So it shows the state of the last repair.</summary>
    private readonly Dictionary<string, Diary> _actors = [];

    /// <summary>An earlier export of some customers.</summary>
    private readonly Dictionary<string, List<ExportLine>> _exports = [];

    /// <summary>The customers that were erased or replaced while the projection may have been behind.</summary>
    private readonly HashSet<string> _repaired = [];

    /// <summary>Those whose reminders the model cannot know, because it does not know how far the projection was.
    /// </summary>
    private readonly HashSet<string> _everRepaired = [];

    /// <summary>The customers that had deleted events, which nothing kept, when a rebuild began.</summary>
    private readonly HashSet<string> _mayLackEvents = [];

    /// <summary>The reminders that are set, and are neither cancelled nor acknowledged.</summary>
    private readonly SortedSet<string> _open = new(StringComparer.Ordinal);

    private readonly ConcurrentDictionary<string, string> _delivered = [];
    private readonly Dictionary<string, string> _occurrences = [];

    /// <summary>For each customer, an event whose wait has ended. Readers must see it from then on.</summary>
    private readonly ConcurrentDictionary<string, int> _awaited = [];

    private Random _random = null!;
    private KvTestRegion _store = null!;
    private ActorSystem _writer = null!;
    private KvReminders _reminders = null!;
    private bool _keepsForRebuilds;
    private int _largeEvents;

    public static TheoryData<int> Seeds => new(Enumerable.Range(Setting("SKV_SEED", 1), Setting("SKV_SEEDS", 6)));

    private KvProjections Projections => ShardedKvPersistence.Get(_writer).Projections;

    private bool HasCrashed => _members.Exists(member => member.Link.HasCrashed);

    private IEnumerable<string> Customers => _events.Keys.Except(_erased);

    [Theory, MemberData(nameof(Seeds))]
    public async Task Every_read_model_equals_a_recount_and_no_reminder_is_lost_or_repeated(int seed)
    {
        (_random, _store, _keepsForRebuilds, _largeEvents) = (new(seed), new(_clock), seed % 2 == 0, seed);
        _writer = StartSystem(_store);
        _reminders = new(_writer, "shop", new() { Prepare = due => due });
        _reminders.Start(_writer.ActorOf(actor => actor.Receive<KvReminder>((due, context) =>
        {
            _delivered[due.Name] = due.OccurrenceId;
            context.Sender.Tell("done");
        })));
        await StartMemberAsync(version: 1);
        using var end = new CancellationTokenSource();
        var reading = Task.Run(() => ReadAsync(end.Token));
        try
        {
            for (var step = 0; step < Steps && !reading.IsCompleted; step++)
            {
                await StepAsync();
            }

            await FireAsync();
            await end.CancelAsync();
            await reading;
        }
        catch (Exception failure)
        {
            throw new InvalidOperationException($"The steps were: {string.Join(", ", _story)}.", failure);
        }
        finally
        {
            await end.CancelAsync();
        }
    }

    private static int Setting(string name, int otherwise) =>
        Environment.GetEnvironmentVariable(name) is { } text ? int.Parse(text, CultureInfo.InvariantCulture) : otherwise;

    private Task StepAsync()
    {
        var customer = Customers.ElementAtOrDefault(_random.Next(5)) ?? $"c{_events.Count}";
        var (step, run) = (_random.Next(100), _events.ContainsKey(customer)) switch
        {
            ( < 35, _) or (_, false) => ($"write {customer}", () => WriteAsync(customer)),
            ( < 38, _) => ($"export {customer}", () => ExportAsync(customer)),
            ( < 41, _) => ($"restore {customer}", () => RestoreAsync(customer)),
            ( < 43, _) => ($"rewind {customer}", () => RewindAsync(customer)),
            ( < 47, _) => ($"large {customer}", () => WriteLargeAsync(customer)),
            ( < 58, _) => ($"wait {customer}", () => WaitAsync(customer)),
            ( < 70, _) => ($"delete {customer}", () => DeleteAsync(customer)),
            ( < 71, _) => ($"erase {customer}", () => EraseAsync(customer)),
            ( < 77, _) => ("rebuild", RebuildAsync),
            ( < 79, _) => ("cancel", CancelAsync),
            ( < 81, _) => ("pause", () => Projections.PauseAsync(Name)),
            ( < 84, _) => ("build", BuildIndexAsync),
            ( < 89, _) => ("release", () => StartMemberAsync(_random.Next(3))),
            ( < 93, _) => ("crash", CrashAsync),
            ( < 98, _) => ("check", CheckAsync),
            _ => ("fire", (Func<Task>)FireAsync),
        };
        _story.Add(step);
        return run();
    }

    private ActorSystem StartSystem(IKvStore store) => Start(
        $$"""
        akka.persistence.sharded-kv {
          partitions = 2
          index-interval = 0s
          index-cleaning-interval = 100ms
          keep-deleted-events = {{(_keepsForRebuilds ? "on" : "off")}}
        }
        """,
        store);

    private async Task StartMemberAsync(int version)
    {
        var link = new FaultyLink(_store, _random.Next());
        var system = StartSystem(link);
        var (projections, reminders) = (ShardedKvPersistence.Get(system).Projections, new KvReminders(system, "shop"));
        projections.Start(new(Name, "t", (one, transaction) => ModelShop.HandleAsync(one, transaction, reminders))
        {
            ReadModelPrefix = "log/",
            Version = version,
            TakesOverAfter = TimeSpan.FromSeconds(1),
            Slices = _random.Next(1, 5),
            BatchSize = _random.GetItems([1, 3, 1_000, 1_000], 1)[0],
        });
        await RunningAsync(projections.GetStatusAsync(Name));
        _members.Add((system, link, version));
        if (_members.Count > 2)
        {
            await RunningAsync(_members[0].System.Terminate());
            _members.RemoveAt(0);
        }
    }

    /// <summary>Each large event meets events of other slices, and a crash at the next of its steps, or none.</summary>
    private async Task WriteLargeAsync(string customer)
    {
        const int steps = 6;
        await RunningAsync(Projections.ResumeAsync(Name));
        await CrashDuringAsync(WriteBesideOthersAsync, _largeEvents++ % (steps + 1), atGate: true);

        // A later rebuild would hide what has gone wrong.
        await CheckAsync();

        async Task WriteBesideOthersAsync()
        {
            await WriteAsync(customer, isLarge: true);
            foreach (var other in Customers.Where(other => other != customer).ToList())
            {
                await Task.Delay(30);
                await WriteAsync(other);
            }

            var handled = Projections.WaitAsync(Name, Patience);
            await RunningAsync(UntilAsync(() => Task.FromResult(handled.IsCompleted || HasCrashed)));
        }
    }

    /// <summary>A member crashes once it has made so many transactions, if it does so soon.</summary>
    private async Task CrashDuringAsync(Func<Task> change, int transactions, bool atGate)
    {
        _members.ForEach(member => member.Link.CrashAfter(transactions, atGate));
        await change();
        for (var looks = 0; looks < 20 && !HasCrashed; looks++)
        {
            await Task.Delay(50);
            _clock.Advance(TimeSpan.FromMilliseconds(100));
        }

        _members.ForEach(member => member.Link.CrashAfter(int.MaxValue));
        foreach (var member in _members.FindAll(member => member.Link.HasCrashed))
        {
            await CrashAsync(member);
        }
    }

    private Task CrashAsync() => CrashAsync(_members[_random.Next(_members.Count)]);

    private async Task CrashAsync((ActorSystem System, FaultyLink Link, int Version) crashed)
    {
        crashed.Link.Crash();
        _members.Remove(crashed);
        _ = crashed.System.Terminate();
        _clock.Advance(TimeSpan.FromSeconds(10));
        await (_members.Count == 0 ? StartMemberAsync(crashed.Version) : Task.CompletedTask);
    }

    private Task WriteAsync(string customer, bool isLarge = false)
    {
        var (journal, written) = (new JournalDriver(_writer, customer), new List<Akka.Persistence.Persistent>());
        var events = _events.TryGetValue(customer, out var earlier) ? earlier : _events[customer] = [];
        Happening[] kinds = [Happening.Placed, Happening.Placed, Happening.Paid, Happening.Blocked];
        foreach (var happening in isLarge ? [Happening.Large] : _random.GetItems(kinds, _random.Next(1, 5)))
        {
            events.Add(happening);
            written.Add(journal.Event(events.Count, new Tagged(happening.ToString(), ["t"])));
            _ = happening == Happening.Placed ? IsKnown(customer) && _open.Add(ModelShop.NameOf(customer, events.Count))
                : happening == Happening.Paid && _open.Remove(ModelShop.NameOf(customer, events.Count - 1));
        }

        return _random.Next(2) == 0 ? journal.Write([.. written]) : journal.WriteTogether([.. written]);
    }

    private Task DeleteAsync(string customer)
    {
        _haveDeleted.Add(customer);
        _ = _keepsForRebuilds || _awaited.TryRemove(customer, out _);
        return new JournalDriver(_writer, customer).Delete(Math.Max(1, _events[customer].Count - _random.Next(3)));
    }

    private async Task EraseAsync(string customer)
    {
        _erased.Add(customer);
        var actor = await BeginRepairAsync(customer);
        await RunningAsync(ShardedKvPersistence.Get(_writer).ReadJournal.EraseAsync([customer]));
        Assert.Equal("", await actor.ReadAsync());
    }

    private async Task<Diary> BeginRepairAsync(string customer)
    {
        _repaired.Add(customer);
        _everRepaired.Add(customer);
        _awaited.TryRemove(customer, out _);
        _open.RemoveWhere(name => !IsKnown(name));
        var actor = _actors.TryGetValue(customer, out var running) ? running : _actors[customer] = new(_writer, customer);
        await actor.ReadAsync();
        return actor;
    }

    private async Task ExportAsync(string customer) => _exports[customer] = await new Support(_store).ExportAsync(customer);

    /// <summary>Brings the same events back, after an erasure or in their place. A rebuild may come in between.
    /// </summary>
    private async Task RestoreAsync(string customer)
    {
        var (isSettled, way) = (_random.Next(3) > 0, _random.Next(3));
        await (isSettled ? CheckAsync() : Task.CompletedTask);
        var (export, wasExact) = (await new Support(_store).ExportAsync(customer), !_repaired.Contains(customer));
        var actor = await BeginRepairAsync(customer);
        if (way > 0)
        {
            await RunningAsync(new Support(_store).EraseAsync(customer));
            Assert.Equal("", await actor.ReadAsync());
            await (way > 1 ? RebuildAsync() : Task.CompletedTask);
        }

        await ImportAsync(actor, export);

        // A projection that had caught up must be exact, and have no reason for a warning.
        _ = isSettled && wasExact && (_keepsForRebuilds || !_haveDeleted.Contains(customer)) && _repaired.Remove(customer);
    }

    /// <summary>Replaces a customer with an earlier export. The projection has to warn until it is rebuilt.</summary>
    private async Task RewindAsync(string customer)
    {
        if (!_exports.Remove(customer, out var export) || export[0].Entity!.HighestSequenceNr == _events[customer].Count)
        {
            return;
        }

        await ImportAsync(await BeginRepairAsync(customer), export);
        _events[customer] = _events[customer][..(int)export[0].Entity!.HighestSequenceNr];
        Assert.Contains("may differ", (await Projections.GetStatusAsync(Name)).Warning, StringComparison.Ordinal);
        do
        {
            await RebuildAsync();
        }
        while (await Record.ExceptionAsync(() => RunningAsync(Projections.WaitForRebuildAsync(Name, Patience)))
            is KvPersistenceException);

        Assert.DoesNotContain("may differ", (await Projections.GetStatusAsync(Name)).Warning ?? "", StringComparison.Ordinal);
        await CheckAsync();
    }

    private async Task ImportAsync(Diary actor, List<ExportLine> export)
    {
        await RunningAsync(new Support(_store).ImportAsync(export, "replace"));
        var events = _events[export[0].Entity!.PersistenceId];
        Assert.Equal(
            string.Concat(export.Select(line => line.Event is { IsDeleted: null } one ? $"{events[(int)one.SequenceNr - 1]}" : "")),
            await actor.ReadAsync());
    }

    private async Task RebuildAsync()
    {
        _mayLackEvents.UnionWith(_keepsForRebuilds ? [] : _haveDeleted);
        await _store.PutAsync(Junk, 1);
        await RunningAsync(Projections.RebuildAsync(Name));
        if (_random.Next(-40, 40) is >= 0 and var transactions)
        {
            await CrashDuringAsync(() => Task.CompletedTask, transactions, atGate: false);
        }
    }

    private async Task CancelAsync()
    {
        var refusal = await Record.ExceptionAsync(() => RunningAsync(Projections.CancelRebuildAsync(Name)));
        Assert.True(refusal is null or InvalidOperationException, $"{refusal}");
    }

    private async Task WaitAsync(string customer)
    {
        await RunningAsync(Projections.ResumeAsync(Name));
        await RunningAsync(Projections.WaitForEventAsync(Name, customer, _events[customer].Count, Patience));
        if (!_repaired.Contains(customer) && (_keepsForRebuilds || !_haveDeleted.Contains(customer)))
        {
            await ReadAsync(customer, _awaited[customer] = _events[customer].Count);
        }
    }

    /// <summary>Reads all the time, beside rebuilds and large events.</summary>
    private async Task ReadAsync(CancellationToken end)
    {
        for (; !end.IsCancellationRequested; await Task.Delay(2, CancellationToken.None))
        {
            foreach (var (customer, number) in _awaited)
            {
                await ReadAsync(customer, number);
            }
        }
    }

    private async Task ReadAsync(string customer, int awaited)
    {
        var handled = ModelShop.NumbersIn(await _store.GetAsync<string>($"log/{customer}"));
        var isThere = handled.Contains(awaited) && await ModelShop.Customers.GetAsync(_store, customer) is not null;
        Assert.True(isThere || !_awaited.ContainsKey(customer), $"A reader has missed event {awaited} of {customer}.");
    }

    /// <summary>The counters equal a recount, and each customer holds exactly its own unique field.</summary>
    private async Task CheckSharedValuesAsync(List<Happening> handled)
    {
        var large = handled.Count(happening => happening == Happening.Large);
        int[] counts = [handled.Count, .. Enumerable.Repeat(large, ModelShop.Counters.Length - 1)];
        Assert.Equal(
            counts.Where(count => count > 0),
            await _store.ScanAsync<int>("log/counter/").Select(one => one.Value).ToListAsync());

        var keys = ModelShop.Customers.In(_store).Keys;
        var owners = (await ReservedRowsAsync(_store))
            .Where(row => keys.AllContents.Contains(row.Key) && !keys.Values.Contains(row.Key));
        Assert.Equal(
            await ModelShop.Customers.FindAsync(_store, ModelShop.ByTurn.All()).Select(one => one.Key).ToListAsync(),
            owners.Select(row => Encoding.UTF8.GetString(row.Value.Span)));
    }

    private async Task BuildIndexAsync()
    {
        await RunningAsync(Task.WhenAll(_builds));
        await RunningAsync(ModelShop.Orders.DropIndexAsync(_store, ModelShop.ByBlock.Name));
        _builds.Add(Task.Run(() => ModelShop.Orders.BuildIndexesAsync(_store)));
    }

    private async Task CheckAsync()
    {
        await RunningAsync(Task.WhenAll(_builds));
        await RunningAsync(Projections.ResumeAsync(Name));
        var cancelled = await Record.ExceptionAsync(() => RunningAsync(Projections.WaitForRebuildAsync(Name, Patience)));
        Assert.True(cancelled is null or KvPersistenceException, $"{cancelled}");
        Assert.True(cancelled is not null || await _store.GetAsync<int?>(Junk) is null, "The rebuild has left a key.");
        await RunningAsync(Projections.WaitAsync(Name, Patience));

        var reportsGap = (await Projections.GetStatusAsync(Name)).Warning?.Contains("may be missing") == true;
        List<ModelOrder> recount = [];
        List<Happening> happenings = [];
        foreach (var (customer, events) in _events.OrderBy(pair => $"{pair.Key}/", StringComparer.Ordinal))
        {
            var handled = ModelShop.NumbersIn(await _store.GetAsync<string>($"log/{customer}"));
            var all = Enumerable.Range(1, events.Count).Select(number => (long)number);
            var mayLack = _erased.Contains(customer)
                || (reportsGap && (_repaired.Contains(customer) || _mayLackEvents.Contains(customer)));
            Assert.True(
                handled.SequenceEqual(mayLack ? all.Intersect(handled) : all),
                $"Of the {events.Count} events of {customer} it has {string.Join(',', handled)}. Gap: {reportsGap}.");
            recount.AddRange(ModelShop.Recount(customer, events, handled));
            happenings.AddRange(handled.Select(number => events[(int)number - 1]));
        }

        await CheckSharedValuesAsync(happenings);
        Assert.False(reportsGap && _repaired.Count + _mayLackEvents.Count == 0, "It reports a gap, but has none.");
        Assert.Equal(recount, await ModelShop.Orders.ListAsync(_store).Select(one => one.Value).ToListAsync());
        await RunningAsync(ModelShop.Orders.BuildIndexesAsync(_store));
        Assert.Equal(
            recount.OrderBy(order => order.BlockedBy),
            await ModelShop.Orders.FindAsync(_store, ModelShop.ByBlock.All()).Select(one => one.Value).ToListAsync());

        var waiting = await _reminders.ListAsync().Where(one => IsKnown(one.Name)).ToListAsync();
        Assert.Equal(_open, waiting.Select(one => one.Name));
        waiting.ForEach(one => _occurrences.TryAdd(one.Name, one.OccurrenceId));
        Assert.All(waiting, one => Assert.Equal(_occurrences[one.Name], one.OccurrenceId));
    }

    /// <summary>Lets all reminders fall due.</summary>
    private async Task FireAsync()
    {
        await CheckAsync();
        _delivered.Clear();
        _clock.Advance(2 * ModelShop.TimeToPay);
        await RunningAsync(UntilAsync(async () => !await _reminders.ListAsync().AnyAsync()));
        Assert.All(_open, name => Assert.Equal(_occurrences[name], _delivered.GetValueOrDefault(name)));
        _open.Clear();
    }

    private bool IsKnown(string reminder) => !_everRepaired.Contains(reminder.Split('/')[0]);

    /// <summary>Lets the store's time pass until a task is done.</summary>
    private async Task RunningAsync(Task task)
    {
        for (var limited = task.WaitAsync(2 * Patience); !await limited.EndsWithinAsync(TimeSpan.FromMilliseconds(50));)
        {
            _clock.Advance(TimeSpan.FromMilliseconds(100));
        }

        await task.WaitAsync(TimeSpan.Zero);
    }
}
