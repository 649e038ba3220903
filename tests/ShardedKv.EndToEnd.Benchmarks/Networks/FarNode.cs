using System.Diagnostics;
using ShardedKv.Core.Requests;
using static ShardedKv.EndToEnd.Benchmarks.Networks.DistantCluster;

namespace ShardedKv.EndToEnd.Benchmarks.Networks;

/// <summary>Puts a leader's node far from the other two, and checks that the leaders move to those.</summary>
internal static class FarNode
{
    private const int RoundTrip = 100;
    private const int Puts = 11;

    private static readonly TimeSpan WaitMax = TimeSpan.FromSeconds(90);

    public static async Task RunAsync(DistantCluster cluster)
    {
        var far = cluster.LeaderOf(await cluster.SettleAsync(), group: 1);
        var near = cluster.Nodes.First(node => node != far);
        await cluster.DelayAsync(RoundTrip, far);
        var since = Stopwatch.StartNew();
        await cluster.Operator.TryWaitForAsync(
            now => StatusClient.HasLeaders(now) && now.Groups.All(group => group.LeaderNode != $"{far}"), WaitMax);
        var waited = since.Elapsed;
        var status = await cluster.SettleAsync();
        cluster.Story.Say($"{far} is {RoundTrip} ms away. Leaders after {waited.TotalSeconds:0} s: {Leaders(status)}");
        foreach (var shard in status.Shards.DistinctBy(shard => shard.Group))
        {
            var (put, times) = (PutOf($"{PrefixOf(shard)}near"), new List<double>());
            while (times.Count < Puts)
            {
                since.Restart();
                var reply = await cluster.AskAsync(near, put);
                times.Add(reply is Done ? since.Elapsed.TotalMilliseconds : double.PositiveInfinity);
            }

            Action<string> tell =
                Median(times) < RoundTrip ? cluster.Story.Say : line => cluster.Story.DidNotHold(line);
            tell($"the median put to g{shard.Group} at {near} takes {Median(times):0.0} ms");
        }

        if ((await cluster.Operator.StatusAsync()).Groups.Any(group => group.LeaderNode == $"{far}"))
        {
            cluster.Story.DidNotHold($"the far node {far} leads a group");
        }
    }
}
