using System.Collections.Concurrent;
using System.Globalization;
using Akka.Actor;
using Akka.Actor.Dsl;
using Akka.Persistence.Journal;
using ShardedKv.Actors.Threads;
using ShardedKv.Core.Requests;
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

    private readonly SetClock _clock = new(new(2030, 1, 1, 0, 0, 0, TimeSpan.Zero));
    private readonly Dictionary<string, List<Happening>> _events = [];
    private readonly List<(ActorSystem System, FaultyLink Link, int Version)> _members = [];
    private readonly List<Task> _builds = [];
    private readonly List<string> _story = [];
    private readonly HashSet<string> _erased = [];
    private readonly HashSet<string> _haveDeleted = [];

    /// <summary>The customers that had deleted events, which nothing kept, when a rebuild began.</summary>
    private readonly HashSet<string> _mayLackEvents = [];

    /// <summary>The reminders that are set, and are neither cancelled nor acknowledged.</summary>
    private readonly SortedSet<string> _open = new(StringComparer.Ordinal);

    private readonly ConcurrentDictionary<string, string> _delivered = [];
    private readonly Dictionary<string, string> _occurrences = [];
    private Random _random = null!;
    private KvTestRegion _store = null!;
    private ActorSystem _writer = null!;
    private KvReminders _reminders = null!;
    private bool _keepsForRebuilds;

    public static TheoryData<int> Seeds => new(Enumerable.Range(Setting("SKV_SEED", 1), Setting("SKV_SEEDS", 6)));

    private KvProjections Projections => ShardedKvPersistence.Get(_writer).Projections;

    private IEnumerable<string> Customers => _events.Keys.Except(_erased);

    [Theory, MemberData(nameof(Seeds))]
    public async Task Every_read_model_equals_a_recount_and_no_reminder_is_lost_or_repeated(int seed)
    {
        (_random, _store, _keepsForRebuilds) = (new(seed), new(_clock), seed % 2 == 0);
        _writer = StartSystem(_store);
        _reminders = new(_writer, "shop", new() { Prepare = due => due });
        _reminders.Start(_writer.ActorOf(actor => actor.Receive<KvReminder>((due, context) =>
        {
            _delivered[due.Name] = due.OccurrenceId;
            context.Sender.Tell("done");
        })));
        await StartMemberAsync(version: 1);
        try
        {
            for (var step = 0; step < Steps; step++)
            {
                await StepAsync();
            }

            await FireAsync();
        }
        catch (Exception failure)
        {
            throw new InvalidOperationException($"The steps were: {string.Join(", ", _story)}.", failure);
        }
    }

    private static int Setting(string name, int otherwise) =>
        Environment.GetEnvironmentVariable(name) is { } text ? int.Parse(text, CultureInfo.InvariantCulture) : otherwise;

    private Task StepAsync()
    {
        var customer = Customers.ElementAtOrDefault(_random.Next(5)) ?? $"c{_events.Count}";
        var (step, run) = (_random.Next(100), _events.ContainsKey(customer)) switch
        {
            ( < 55, _) or (_, false) => ($"write {customer}", () => WriteAsync(customer)),
            ( < 72, _) => ($"delete {customer}", () => DeleteAsync(customer)),
            ( < 73, _) => ($"erase {customer}", () => EraseAsync(customer)),
            ( < 78, _) => ("rebuild", RebuildAsync),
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

    private async Task CrashAsync()
    {
        var crashed = _members[_random.Next(_members.Count)];
        crashed.Link.Crash();
        _members.Remove(crashed);
        _ = crashed.System.Terminate();
        _clock.Advance(TimeSpan.FromSeconds(10));
        await (_members.Count == 0 ? StartMemberAsync(crashed.Version) : Task.CompletedTask);
    }

    private Task WriteAsync(string customer)
    {
        var (journal, written) = (new JournalDriver(_writer, customer), new List<Akka.Persistence.Persistent>());
        var events = _events.TryGetValue(customer, out var earlier) ? earlier : _events[customer] = [];
        Happening[] kinds = [Happening.Placed, Happening.Placed, Happening.Paid, Happening.Blocked];
        foreach (var happening in _random.GetItems(kinds, _random.Next(1, 5)))
        {
            events.Add(happening);
            written.Add(journal.Event(events.Count, new Tagged(happening.ToString(), ["t"])));
            _ = happening == Happening.Placed ? _open.Add(ModelShop.NameOf(customer, events.Count))
                : happening == Happening.Paid && _open.Remove(ModelShop.NameOf(customer, events.Count - 1));
        }

        return _random.Next(2) == 0 ? journal.Write([.. written]) : journal.WriteTogether([.. written]);
    }

    private Task DeleteAsync(string customer)
    {
        _haveDeleted.Add(customer);
        return new JournalDriver(_writer, customer).Delete(Math.Max(1, _events[customer].Count - _random.Next(3)));
    }

    private Task EraseAsync(string customer)
    {
        _erased.Add(customer);
        _open.RemoveWhere(name => !IsKnown(name));
        return RunningAsync(ShardedKvPersistence.Get(_writer).ReadJournal.EraseAsync([customer]));
    }

    private Task RebuildAsync()
    {
        _mayLackEvents.UnionWith(_keepsForRebuilds ? [] : _haveDeleted);
        return RunningAsync(Projections.RebuildAsync(Name));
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
        await RunningAsync(Projections.WaitAsync(Name, Patience));

        var reportsGap = (await Projections.GetStatusAsync(Name)).Warning?.Contains("may be missing") == true;
        List<ModelOrder> recount = [];
        foreach (var (customer, events) in _events.OrderBy(pair => $"{pair.Key}/", StringComparer.Ordinal))
        {
            var handled = ModelShop.NumbersIn(await _store.GetAsync<string>($"log/{customer}"));
            var all = Enumerable.Range(1, events.Count).Select(number => (long)number);
            var mayLack = reportsGap && (_erased.Contains(customer) || _mayLackEvents.Contains(customer));
            Assert.True(
                handled.SequenceEqual(mayLack ? all.Intersect(handled) : all),
                $"Of the {events.Count} events of {customer} it has {string.Join(',', handled)}. Gap: {reportsGap}.");
            recount.AddRange(ModelShop.Recount(customer, events, handled));
        }

        Assert.False(reportsGap && _erased.Count + _mayLackEvents.Count == 0, "It reports a gap, but has none.");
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

    /// <summary>The model cannot know how far the projection had got with a customer who was erased.</summary>
    private bool IsKnown(string reminder) => !_erased.Contains(reminder.Split('/')[0]);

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
