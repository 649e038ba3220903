using System.Diagnostics;
using ShardedKv.Actors.Status;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.EndToEnd.Benchmarks.Bank;
using ShardedKv.EndToEnd.Benchmarks.Gaps;
using static ShardedKv.EndToEnd.Benchmarks.Networks.DistantCluster;

namespace ShardedKv.EndToEnd.Benchmarks.Networks;

/// <summary>Breaks the link between two leaders, leaves it broken, and measures when every node serves again.</summary>
internal sealed class BrokenLink(DistantCluster cluster, ClusterStatus status)
{
    private const int RoundTrip = 30;
    private const double SecondsMax = 5;

    /// <summary>The probes go on beyond the limit, because a node may serve at first and fail later.</summary>
    private const double ProbedSeconds = 9;

    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(2);
    private static readonly string[] Kinds = ["put", "get", "lock", "listing", "watch"];

    private readonly string[] _prefixes = [.. status.Shards.Select(PrefixOf)];

    public static async Task RunAsync(DistantCluster cluster)
    {
        await cluster.DelayAsync(RoundTrip);
        await new BrokenLink(cluster, await cluster.SettleAsync()).RunAsync(bothWays: true);
        await new BrokenLink(cluster, await cluster.SettleAsync()).RunAsync(bothWays: false);
    }

    private async Task RunAsync(bool bothWays)
    {
        var (story, (shard, group)) = (cluster.Story, cluster.DistantMove(status));
        var one = cluster.LeaderOf(status, shard.Group);
        var other = cluster.Nodes.Where(node => node != one).MaxBy(node => node == cluster.LeaderOf(status, group))!;
        var link = bothWays ? $"the link between {one} and {other}" : $"the link from {one} to {other}";

        // The first requests of each kind wait for the compiler.
        await Task.WhenAll(cluster.Nodes.SelectMany(node => Kinds.Select(kind => WorksAsync(node, kind, shard))));
        story.Say($"Breaking {link}, at round trips of {RoundTrip} ms. Leaders: {Leaders(status)}");
        try
        {
            var since = Stopwatch.StartNew();
            TestNetwork.DropFrom(one.Number, other.Number);
            if (bothWays)
            {
                TestNetwork.DropFrom(other.Number, one.Number);
            }

            var seconds = await Task.WhenAll(cluster.Nodes.Select(node => ProbeAsync(node, since)));
            if (seconds.Max() > SecondsMax)
            {
                story.DidNotHold($"not all nodes served everything {SecondsMax} s after {link} broke");
            }
            else
            {
                await Task.WhenAll(cluster.Nodes.Select(node => SweepAsync(node, link)));
            }

            await Task.WhenAll(
                TimeAsync($"move without {link}", () => cluster.Operator.MoveAsync(shard.Shard, group)),
                TimeAsync($"backup without {link}", cluster.Operator.BackUpAsync));
            var healths = await Task.WhenAll(cluster.Nodes.Select(cluster.Operator.HealthAsync));
            foreach (var (node, health) in cluster.Nodes.Zip(healths))
            {
                story.Say($"skv health at {node}:\n{health}");
            }
        }
        finally
        {
            TestNetwork.DropNothing(one.Number);
            TestNetwork.DropNothing(other.Number);
        }
    }

    private async Task TimeAsync(string name, Func<Task> step)
    {
        var since = Stopwatch.StartNew();
        if (await cluster.Operator.TryAsync(name, step))
        {
            cluster.Story.Say($"A {name} took {since.Elapsed.TotalSeconds:0.0} s.");
        }
    }

    /// <returns>The seconds after which every kind of request worked at the node for every group.</returns>
    private async Task<double> ProbeAsync(BankNode node, Stopwatch since)
    {
        var groups = status.Shards.GroupBy(shard => shard.Group).Select(shards => shards.ToArray()).ToArray();

        // Every listing and watch involves all groups, so one probe of each is enough.
        var seconds = await Task.WhenAll(Kinds.Select(async kind =>
        {
            var targets = kind is "listing" or "watch" ? [[.. status.Shards]] : groups;
            return (await Task.WhenAll(targets.Select(shards => ProbeAsync(node, kind, shards, since)))).Max();
        }));
        var texts =
            Kinds.Zip(seconds, (kind, time) => $"{kind} {(double.IsFinite(time) ? $"{time:0.0} s" : "never")}");
        cluster.Story.Say($"{node} serves after: {string.Join(", ", texts)}");
        return seconds.Max();
    }

    /// <returns>The time of the first success after the last failure, or infinity if there was none.</returns>
    private async Task<double> ProbeAsync(BankNode node, string kind, ShardRow[] shards, Stopwatch since)
    {
        var worksSince = double.PositiveInfinity;
        for (var turn = 0; since.Elapsed.TotalSeconds < ProbedSeconds; turn++)
        {
            var works = await WorksAsync(node, kind, shards[turn % shards.Length]);
            worksSince = works ? Math.Min(worksSince, since.Elapsed.TotalSeconds) : double.PositiveInfinity;
            await Task.Delay(works ? 500 : 50, cluster.Stop);
        }

        return worksSince;
    }

    /// <summary>The probes reach only some shards of each group, so this asks for every shard.</summary>
    private Task SweepAsync(BankNode node, string link) => Parallel.ForEachAsync(
        status.Shards, new ParallelOptions { MaxDegreeOfParallelism = 4 }, async (shard, _) =>
        {
            foreach (var kind in Kinds.Where(kind => kind != "listing"))
            {
                if (!await WorksAsync(node, kind, shard, watched: _prefixes[shard.Shard]))
                {
                    cluster.Story.DidNotHold($"a {kind} on s{shard.Shard} failed at {node} without {link}");
                }
            }
        });

    /// <param name="watched">The prefix of a watch. The default is that of the keys of all shards.</param>
    private async Task<bool> WorksAsync(BankNode node, string kind, ShardRow shard, string watched = "{")
    {
        var name = $"{_prefixes[shard.Shard]}{Guid.NewGuid():n}";
        var key = Key.FromText(name);
        return kind switch
        {
            "put" => await AskAsync(PutOf(name)) is Done,
            "get" => await AskAsync(new Get(key)) is NotFound,
            "lock" => await AskAsync(new AcquireLock(key, LockHolder.New(), Deadline)) is LockHeld,
            "listing" => await AskAsync(new Scan(KeyRange.Prefix("{")) { Limit = 10 }) is Scanned,
            _ => await SeesPutAsync(new Watch(KeyRange.Prefix(watched))),
        };

        Task<KvReply> AskAsync(KvRequest request) => cluster.AskAsync(node, request, Deadline);

        async Task<bool> SeesPutAsync(Watch watch)
        {
            if (await AskAsync(watch) is not Watched news || await AskAsync(PutOf(name)) is not Done)
            {
                return false;
            }

            for (var since = Stopwatch.StartNew(); since.Elapsed < Deadline;)
            {
                if (await AskAsync(watch with { From = news.Next }) is not Watched next)
                {
                    return false;
                }

                if (next.Changes.Any(change => change.Key == key))
                {
                    return true;
                }

                news = next;
            }

            return false;
        }
    }
}
