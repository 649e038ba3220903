using System.Diagnostics;
using Akka.Actor;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Persistence;
using ShardedKv.Testing.Servers;
using ShardedKv.TestKit;

namespace ShardedKv.EndToEnd.Benchmarks.Journals;

/// <summary>Measures recoveries and listings of three groups while the fourth has lost its majority, on five nodes in
/// this process.</summary>
internal sealed class LostGroupOutage(KvTestCluster cluster, LostGroup lost)
{
    public const string Name = "lost-group";

    private const int Rounds = 5;
    private const int Actors = 450;
    private const int Listings = 2_000;
    private const int Callers = 20;
    private const int StuckActors = 150;
    private const int StuckListings = 100;
    private const int StuckPuts = 500;

    private static readonly TimeSpan AskMax = TimeSpan.FromSeconds(120);

    private readonly ActorSystem _system = cluster[lost.Left[0]].System;
    private readonly IKvStore _store = cluster[lost.Left[0]].Store;
    private readonly string[] _served = [.. lost.Prefixes(areLost: false).Take(Callers)];

    public static async Task RunAsync(TextWriter output)
    {
        await using var cluster = await KvTestCluster.StartAsync(5, options =>
        {
            (options.Groups, options.Shards) = (4, 16);
            options.Config = """
                akka.loglevel = ERROR
                akka.extensions = ["ShardedKv.Persistence.ShardedKvPersistenceProvider, ShardedKv.Persistence"]
                """;
        });
        await new LostGroupOutage(cluster, new((await cluster[0].Extension.MetaAsync())!)).MeasureAsync(output);
    }

    private async Task MeasureAsync(TextWriter output)
    {
        await StartAsync(areLost: false, Actors, events: 10);
        await StartAsync(areLost: true, StuckActors, events: 10);
        await Task.WhenAll(_served.SelectMany(prefix => Enumerable.Range(0, 20).Select(row => PutAsync(prefix + row))));
        List<(double Actors, double Listings)> usual = [], alone = [], beside = [];
        for (var round = 0; round <= Rounds; round++)
        {
            usual.Add(await TimesAsync());
            cluster.Partition(lost.Left, lost.Away);
            await Task.WhenAll(_served.Select(PutAsync));
            alone.Add(await TimesAsync());
            Task[] stuck =
            [
                StartAsync(areLost: true, StuckActors),
                .. lost.Prefixes(areLost: true).Take(StuckListings).Select(ListAsync),
                .. Enumerable.Range(0, StuckListings).Select(_ => ListAsync("no-tag/")),
                .. lost.Prefixes(areLost: true).Take(StuckPuts).Select(PutAsync),
            ];
            beside.Add(await TimesAsync());
            cluster.Heal();
            await Task.WhenAll(stuck);
        }

        await output.WriteLineAsync($"Milliseconds for {Actors} recoveries, and for {Listings} listings by {Callers} "
            + $"callers: median (least to most) of {Rounds} rounds after a warm-up");
        await WriteAsync("All groups answer", usual);
        await WriteAsync("One is lost", alone);
        await WriteAsync("Others wait for it", beside);

        Task WriteAsync(string what, List<(double Actors, double Listings)> rounds) => output.WriteLineAsync(
            $"{what,-20}{Spread(rounds.Select(one => one.Actors)),22}{Spread(rounds.Select(one => one.Listings)),22}");
    }

    private static string Spread(IEnumerable<double> rounds)
    {
        double[] sorted = [.. rounds.Skip(1).Order()];
        return $"{sorted[Rounds / 2]:0} ({sorted[0]:0} to {sorted[^1]:0})";
    }

    private async Task<(double Actors, double Listings)> TimesAsync()
    {
        var watch = Stopwatch.StartNew();
        await StartAsync(areLost: false, Actors);
        var actors = watch.Elapsed;
        await Task.WhenAll(_served.Select(async prefix =>
        {
            for (var listing = 0; listing < Listings / Callers; listing++)
            {
                if (await ListAsync(prefix) is not Scanned and var failure)
                {
                    throw new InvalidOperationException($"The listing of {prefix} has failed: {failure}");
                }
            }
        }));
        return (actors.TotalMilliseconds, (watch.Elapsed - actors).TotalMilliseconds);
    }

    /// <summary>Each actor recovers, stores so many events, and stops.</summary>
    private Task StartAsync(bool areLost, int actors, int events = 0) => Task.WhenAll(Enumerable.Range(0, int.MaxValue)
        .Select(number => $"actor-{number}")
        .Where(id => lost.Holds(ShardedKvPersistence.Get(_system).KeyOf(id)) == areLost)
        .Take(actors)
        .Select(async id =>
        {
            var actor = _system.ActorOf(Props.Create(() => new LoadActor(id, ShardedKvPersistence.JournalPluginId)));
            await actor.Ask<long>(new LoadActor.PersistMany(events), AskMax);
            _system.Stop(actor);
        }));

    private Task<KvReply> ListAsync(string prefix) =>
        _store.AskAsync(new Scan(KeyRange.Prefix(Key.FromText(prefix))), AskMax);

    private Task<KvReply> PutAsync(string key) => _store.AskAsync(new Put(Key.FromText(key), new byte[100]), AskMax);
}
