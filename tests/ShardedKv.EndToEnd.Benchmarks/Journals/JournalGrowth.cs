using System.Diagnostics;
using System.Globalization;
using Akka;
using Akka.Actor;
using Akka.Hosting;
using Akka.Persistence.Query;
using Akka.Streams.Dsl;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using ShardedKv.Actors;
using ShardedKv.Hosting;
using ShardedKv.Persistence;

namespace ShardedKv.EndToEnd.Benchmarks.Journals;

/// <summary>Measures whether writes, recovery and queries get slower as a journal grows.</summary>
/// <remarks>Every persistence ID has the same number of events, so each measurement does the same work at every size.
/// </remarks>
internal sealed class JournalGrowth(ActorSystem system, TextWriter output)
{
    public const string Usage = """
        journal-growth [--events 2000000,20000000]
        Loads the journal of one embedded node for each size. It then measures their writes, recovery and queries in
        turn, and compares them with the first size. The sizes must rise, and be multiples of 1000 from 500000 on.
        """;

    private const int EventsPerId = 1_000;
    private const int EventsPerWrite = 40;
    private const int Writers = 200;

    /// <summary>The events of one ID in so many have the tag that is queried. As many IDs have each of two other tags.
    /// </summary>
    private const int TaggedEvery = 20;

    /// <summary>How many IDs count as the oldest or the newest. A query near the end begins at the newest.
    /// </summary>
    private const int EdgeIds = 500;

    private const int QueriedEvents = 10_000;
    private const int Rounds = 7;

    private static readonly TimeSpan Phase = TimeSpan.FromMilliseconds(600);
    private static readonly TimeSpan AskMax = TimeSpan.FromSeconds(60);

    private readonly KvReadJournal _queries = ShardedKvPersistence.Get(system).ReadJournal;
    private int _ids;

    /// <returns>The sizes in events, or null if the arguments are invalid.</returns>
    public static int[]? Read(string[] arguments)
    {
        if (arguments is not ["--events", var list])
        {
            return arguments is [] ? [2_000_000, 20_000_000] : null;
        }

        int[] sizes = [.. list.Split(',').Select(
            text => int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var size) ? size : 0)];
        var areValid = sizes.All(size => size >= EdgeIds * EventsPerId && size % EventsPerId == 0);
        return areValid && sizes.Distinct().Order().SequenceEqual(sizes) ? sizes : null;
    }

    public static async Task RunAsync(int[] sizes, string folder, TextWriter output)
    {
        List<IHost> hosts = [];
        List<JournalGrowth> journals = [];
        try
        {
            foreach (var size in sizes)
            {
                hosts.Add(NewHost(Path.Combine(folder, $"data-{size}")));
                await hosts[^1].StartAsync();
                journals.Add(new JournalGrowth(hosts[^1].Services.GetRequiredService<ActorSystem>(), output));
                await journals[^1].LoadAsync(size / EventsPerId);
            }

            // Writes come last, because their small rows would change what the queries find near the end.
            await output.WriteLineAsync($"\nMedians of {Rounds} rounds: per second, and times the first size");
            await CompareAsync([.. journals.SelectMany(journal => journal.Reads())], output);
            await CompareAsync([.. journals.SelectMany(journal => journal.Writes())], output);
            await Task.WhenAll(hosts.Select(host => host.StopAsync()));
        }
        finally
        {
            hosts.ForEach(host => host.Dispose());
        }
    }

    private static IHost NewHost(string data) =>
        new HostBuilder().ConfigureServices(services => services.AddAkka("growth", akka => akka
            .AddHocon("akka.loglevel = WARNING", HoconAddMode.Prepend)
            .WithShardedKv(options =>
            {
                options.DataDirectory = data;
                options.Bootstrap = KvBootstrap.Alone;
            })
            .WithShardedKvPersistence())).Build();

    /// <summary>The sizes take turns at each workload, so that a change in the machine's speed affects them alike. The
    /// first round only warms up.</summary>
    private static async Task CompareAsync(Workload[] workloads, TextWriter output)
    {
        var rates = workloads.ToDictionary(workload => workload, _ => new List<double>());
        var rows = workloads.ToLookup(workload => workload.Name);
        for (var round = 0; round <= Rounds; round++)
        {
            foreach (var workload in rows.SelectMany(row => round % 2 == 0 ? row : row.Reverse()))
            {
                rates[workload].Add(await workload.RunAsync());
            }
        }

        foreach (var row in rows)
        {
            var cells = row.Select(workload => Cell(rates[workload][1..], rates[row.First()][1..]));
            await output.WriteLineAsync($"{row.Key,-32}{string.Concat(cells)}");
        }

        static string Cell(List<double> own, List<double> first)
        {
            double[] ratios = [.. own.Zip(first, (rate, other) => rate / other).Order()];
            var median = own.Order().ElementAt(Rounds / 2);
            return FormattableString.Invariant(
                $"{median,12:N0}  {ratios[Rounds / 2]:0.00} ({ratios[0]:0.00} to {ratios[^1]:0.00})");
        }
    }

    private static string IdOf(int number) => $"entity-{number}";

    private static string? TagOf(int number) => number % TaggedEvery is < 3 and var tag ? $"tag-{tag}" : null;

    /// <summary>Repeats an operation for one phase.</summary>
    /// <param name="once">Returns how many items it has read.</param>
    /// <returns>Items per second.</returns>
    private static async Task<double> RateAsync(int expected, Func<Task<long>> once)
    {
        var (began, items) = (Stopwatch.GetTimestamp(), 0L);
        while (Stopwatch.GetElapsedTime(began) < Phase)
        {
            var read = await once();
            items += read == expected
                ? read
                : throw new InvalidOperationException($"A read has returned {read} items instead of {expected}.");
        }

        return items / Stopwatch.GetElapsedTime(began).TotalSeconds;
    }

    private async Task LoadAsync(int ids)
    {
        var (began, events) = (Stopwatch.GetTimestamp(), (long)ids * EventsPerId);
        var options = new ParallelOptions { MaxDegreeOfParallelism = Writers };
        await Parallel.ForAsync(0, ids, options, async (number, cancellation) =>
        {
            var (actor, batch) = (Start(number), new LoadActor.PersistBatch(EventsPerWrite, TagOf(number)));
            for (var left = EventsPerId; left > 0; left -= EventsPerWrite)
            {
                await actor.Ask<long>(batch, AskMax, cancellation);
            }

            system.Stop(actor);
        });
        _ids = ids;

        // A current query waits until the index has caught up.
        await CountAsync(_queries.CurrentPersistenceIds(), 1);
        var seconds = Stopwatch.GetElapsedTime(began).TotalSeconds;
        await WriteAsync($"{events:N0} events of {ids:N0} IDs, loaded at {events / seconds:N0}/s");
    }

    private Workload[] Reads()
    {
        var nearEnd = Offset.Sequence((long)(_ids - EdgeIds) * EventsPerId);
        return
        [
            new("Recovery, oldest IDs", () => RateAsync(EventsPerId, () => RecoverAsync(Oldest()))),
            new("Recovery, newest IDs", () => RateAsync(EventsPerId, () => RecoverAsync(Newest()))),
            new("Recovery, any ID", () => RateAsync(EventsPerId, () => RecoverAsync(Random.Shared.Next(_ids)))),
            new("By persistence ID, oldest IDs", () => QueryAsync(EventsPerId, () => EventsOf(Oldest()))),
            new("By persistence ID, newest IDs", () => QueryAsync(EventsPerId, () => EventsOf(Newest()))),
            new("By tag, from the start", () => QueryAsync(QueriedEvents, () => Tagged(Offset.NoOffset()))),
            new("By tag, near the end", () => QueryAsync(QueriedEvents, () => Tagged(nearEnd))),
            new("All events, from the start", () => QueryAsync(QueriedEvents, () => All(Offset.NoOffset()))),
            new("All events, near the end", () => QueryAsync(QueriedEvents, () => All(nearEnd))),
            new("Persistence IDs, the first ones", () => QueryAsync(EdgeIds, _queries.CurrentPersistenceIds)),
            new("Projection into 100 counters", ProjectAsync),
        ];

        static int Oldest() => Random.Shared.Next(EdgeIds);

        int Newest() => _ids - 1 - Oldest();

        Source<EventEnvelope, NotUsed> EventsOf(int number) =>
            _queries.CurrentEventsByPersistenceId(IdOf(number), 0, long.MaxValue);

        Source<EventEnvelope, NotUsed> Tagged(Offset after) => _queries.CurrentEventsByTag(TagOf(0)!, after);

        Source<EventEnvelope, NotUsed> All(Offset after) => _queries.CurrentAllEvents(after);
    }

    private Workload[] Writes() =>
        [new("Persist, 1 actor", () => PersistAsync(1)), new("Persist, 100 actors", () => PersistAsync(100))];

    private async Task<double> PersistAsync(int actors)
    {
        var workloads = new JournalWorkloads(system, ShardedKvPersistence.JournalPluginId, () => _queries);
        return (await workloads.PersistAsync(actors, Phase)).EventsPerSecond;
    }

    /// <summary>Lets a new projection count events from the start for one phase, and checks its counters.</summary>
    private async Task<double> ProjectAsync()
    {
        var (name, projections, began) = ($"{Guid.NewGuid():n}", _queries.Projections, Stopwatch.GetTimestamp());
        projections.Start(new KvProjection(name, tag: null, async (envelope, transaction) =>
        {
            var key = $"{{{name}}}/{envelope.SequenceNr % 100}";
            transaction.Put(key, await transaction.GetAsync<long>(key) + 1);
        }));
        await Task.Delay(Phase);
        await projections.PauseAsync(name);
        var seconds = Stopwatch.GetElapsedTime(began).TotalSeconds;
        var counters = await ShardedKvExtension.Get(system).Store.ScanAsync<long>($"{{{name}}}/").ToListAsync();
        var (counted, offset) = (counters.Sum(one => one.Value), (await projections.GetStatusAsync(name)).Offset);
        return counted == offset
            ? counted / seconds
            : throw new InvalidOperationException($"A projection has counted {counted} of {offset} events.");
    }

    private async Task<long> RecoverAsync(int number)
    {
        var actor = Start(number);
        var recovered = await actor.Ask<long>(new LoadActor.PersistMany(0), AskMax);
        system.Stop(actor);
        return recovered;
    }

    private Task<double> QueryAsync<T>(int items, Func<Source<T, NotUsed>> query) =>
        RateAsync(items, () => CountAsync(query(), items));

    private Task<long> CountAsync<T>(Source<T, NotUsed> query, int itemsMax) =>
        query.Take(itemsMax).RunWith(Sink.Aggregate<T, long>(0, (count, _) => count + 1), system);

    private IActorRef Start(int number)
    {
        var id = IdOf(number);
        return system.ActorOf(Props.Create(() => new LoadActor(id, ShardedKvPersistence.JournalPluginId)));
    }

    private Task WriteAsync(FormattableString line) => output.WriteLineAsync(FormattableString.Invariant(line));

    /// <param name="RunAsync">Returns the items per second of one phase.</param>
    private sealed record Workload(string Name, Func<Task<double>> RunAsync);
}
