using ShardedKv.EndToEnd.Benchmarks.Bank;
using ShardedKv.EndToEnd.Benchmarks.Gaps;
using ShardedKv.EndToEnd.Benchmarks.Networks;

namespace ShardedKv.EndToEnd.Benchmarks.Peers;

/// <summary>Counts the round trips between nodes for the requests over two shards, as <see cref="CostTable"/> does.
/// </summary>
/// <remarks>The count does not depend on the machine's speed, so the builds run one after the other.</remarks>
internal static class RoundTripsPart
{
    /// <summary>The store's columns of the table. Those of etcd follow them in the same order.</summary>
    private static readonly string[] Places = ["leader here", "leader elsewhere"];

    public static async Task RunAsync(PeersOptions options, TestFolder folder, Rounds rounds)
    {
        TestNetwork.Use("skv-net", "10.231.78");
        List<Dictionary<string, double[]>> builds = [];
        foreach (var build in options.Builds)
        {
            var hasEtcd = options.HasPeers && builds.Count == 0;
            builds.Add(await MeasureAsync(build, hasEtcd, folder.Sub($"round-trips-{build.Name}"), rounds.Progress));
        }

        // A count is a whole number, apart from the noise of its measurement.
        rounds.Findings.AddRange(builds[0].SelectMany(row => Places.Select((place, column) => new Finding(
            $"{row.Key}, {place}, in round trips", [.. builds.Select(costs => costs[row.Key][column])],
            column == 0 ? null : row.Key.StartsWith("Transaction in two groups", StringComparison.Ordinal) ? 3 : 2,
            options.HasPeers ? row.Value[Places.Length + column] : null, Tolerance: 0.5))));
    }

    private static async Task<Dictionary<string, double[]>> MeasureAsync(
        Build build, bool hasEtcd, string data, TextWriter progress)
    {
        var shape = new ClusterShape { Nodes = 3, Program = build.Skv, Settings = _ => "", FakesClocks = false };
        Dictionary<string, double[]>? costs = null;
        var code = await ClusterRun.RunAsync("round-trips", new(default, data, 0), CountAsync, progress, shape);
        return code == 0 && costs is not null
            ? costs
            : throw new InvalidOperationException("The round trips could not be counted.");

        async Task CountAsync(
            BankNode[] nodes, Actors.Status.ClusterStatus status, string folder, Story story, CancellationToken stop)
        {
            using var cluster = new DistantCluster(nodes, folder, story, stop);
            using var etcd = hasEtcd ? new EtcdMembers(nodes.Length, stop) : null;
            await (etcd?.StartAsync(folder) ?? Task.CompletedTask);
            costs = await CostTable.OfTransactionsAsync(cluster, etcd);
        }
    }
}
