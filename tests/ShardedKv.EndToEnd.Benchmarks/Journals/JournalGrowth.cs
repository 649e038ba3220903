using System.Diagnostics;
using System.Globalization;
using Akka;
using Akka.Actor;
using Akka.Hosting;
using Akka.Persistence.Query;
using Akka.Streams.Dsl;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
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
        Loads the journal of one embedded node. At each size it measures writes, recovery and queries, and compares them
        with the first size. The sizes must rise, and be multiples of 1000 from 500000 on.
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
    private const int Rounds = 5;

    private static readonly TimeSpan Phase = TimeSpan.FromMilliseconds(600);
    private static readonly TimeSpan AskMax = TimeSpan.FromSeconds(60);

    private readonly KvReadJournal _queries = ShardedKvPersistence.Get(system).ReadJournal;
    private readonly Dictionary<string, double> _first = [];
    private int _ids;

    /// <summary>How many events have been stored, which is also the last offset.</summary>
    private long _events;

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
        using var host = new HostBuilder().ConfigureServices(services => services.AddAkka("growth", akka => akka
            .AddHocon("akka.loglevel = WARNING", HoconAddMode.Prepend)
            .WithShardedKv(options =>
            {
                options.DataDirectory = Path.Combine(folder, "data");
                options.Bootstrap = KvBootstrap.Alone;
            })
            .WithShardedKvPersistence())).Build();
        await host.StartAsync();
        var growth = new JournalGrowth(host.Services.GetRequiredService<ActorSystem>(), output);
        foreach (var size in sizes)
        {
            await growth.LoadAsync(size / EventsPerId);
            await growth.MeasureAsync();
        }

        await host.StopAsync();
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
        var (began, events) = (Stopwatch.GetTimestamp(), (long)(ids - _ids) * EventsPerId);
        var options = new ParallelOptions { MaxDegreeOfParallelism = Writers };
        await Parallel.ForAsync(_ids, ids, options, async (number, cancellation) =>
        {
            var (actor, batch) = (Start(number), new LoadActor.PersistBatch(EventsPerWrite, TagOf(number)));
            for (var left = EventsPerId; left > 0; left -= EventsPerWrite)
            {
                await actor.Ask<long>(batch, AskMax, cancellation);
            }

            system.Stop(actor);
        });
        (_ids, _events) = (ids, _events + events);

        // A current query waits until the index has caught up.
        await CountAsync(_queries.CurrentPersistenceIds(), 1);
        var seconds = Stopwatch.GetElapsedTime(began).TotalSeconds;
        await WriteAsync($"\n{(long)ids * EventsPerId:N0} events of {ids:N0} IDs, loaded at {events / seconds:N0}/s");
    }

    private async Task MeasureAsync()
    {
        await WriteAsync($"{$"Medians of {Rounds} rounds",-36} {"per second",10} {"least",10} {"most",10}  to first");
        var nearEnd = Offset.Sequence(_events - (EdgeIds * EventsPerId));
        await CompareAsync(
            ("Recovery, oldest IDs", () => RateAsync(EventsPerId, () => RecoverAsync(Oldest()))),
            ("Recovery, newest IDs", () => RateAsync(EventsPerId, () => RecoverAsync(Newest()))),
            ("Recovery, any ID", () => RateAsync(EventsPerId, () => RecoverAsync(Random.Shared.Next(_ids)))),
            ("By persistence ID, oldest IDs", () => QueryAsync(EventsPerId, () => EventsOf(Oldest()))),
            ("By persistence ID, newest IDs", () => QueryAsync(EventsPerId, () => EventsOf(Newest()))),
            ("By tag, from the start", () => QueryAsync(QueriedEvents, () => Tagged(Offset.NoOffset()))),
            ("By tag, near the end", () => QueryAsync(QueriedEvents, () => Tagged(nearEnd))),
            ("All events, from the start", () => QueryAsync(QueriedEvents, () => All(Offset.NoOffset()))),
            ("All events, near the end", () => QueryAsync(QueriedEvents, () => All(nearEnd))),
            ("Persistence IDs, the first ones", () => QueryAsync(EdgeIds, _queries.CurrentPersistenceIds)));

        // Writes come last, because their small rows would change what the queries find near the end.
        await CompareAsync(
            ("Persist, 1 actor", () => PersistAsync(1)), ("Persist, 100 actors", () => PersistAsync(100)));

        static int Oldest() => Random.Shared.Next(EdgeIds);

        int Newest() => _ids - 1 - Oldest();

        Source<EventEnvelope, NotUsed> EventsOf(int number) =>
            _queries.CurrentEventsByPersistenceId(IdOf(number), 0, long.MaxValue);

        Source<EventEnvelope, NotUsed> Tagged(Offset after) => _queries.CurrentEventsByTag(TagOf(0)!, after);

        Source<EventEnvelope, NotUsed> All(Offset after) => _queries.CurrentAllEvents(after);
    }

    /// <summary>The workloads take turns, and the first round only warms up.</summary>
    private async Task CompareAsync(params (string Name, Func<Task<double>> RunAsync)[] workloads)
    {
        var rates = workloads.ToDictionary(workload => workload.Name, _ => new List<double>());
        for (var round = 0; round <= Rounds; round++)
        {
            foreach (var (name, run) in workloads)
            {
                rates[name].Add(await run());
            }
        }

        foreach (var (name, _) in workloads)
        {
            double[] sorted = [.. rates[name].Skip(1).Order()];
            var median = sorted[Rounds / 2];
            _first.TryAdd(name, median);
            var ratio = median / _first[name];
            await WriteAsync($"{name,-36} {median,10:N0} {sorted[0],10:N0} {sorted[^1],10:N0}  {ratio:0.00}");
        }
    }

    private async Task<double> PersistAsync(int actors)
    {
        var workloads = new JournalWorkloads(system, ShardedKvPersistence.JournalPluginId, () => _queries);
        var figures = await workloads.PersistAsync(actors, Phase);
        _events += figures.Milliseconds.Length;
        return figures.EventsPerSecond;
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
}
