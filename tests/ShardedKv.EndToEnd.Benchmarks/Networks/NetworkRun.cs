using ShardedKv.EndToEnd.Benchmarks.Bank;
using ShardedKv.EndToEnd.Benchmarks.Gaps;
using ShardedKv.EndToEnd.Benchmarks.Mixed;

namespace ShardedKv.EndToEnd.Benchmarks.Networks;

/// <summary>Runs the chosen parts of the network measurement, one after the other, on one cluster.</summary>
internal static class NetworkRun
{
    private static readonly ClusterShape Shape = new() { Nodes = 3, Settings = _ => "", FakesClocks = false };

    /// <returns>The exit code.</returns>
    public static Task<int> RunAsync(NetworkOptions options, TextWriter output)
    {
        TestNetwork.Use("skv-net", "10.231.78");
        return ClusterRun.RunAsync("network", options.Run, RunPartsAsync, output, Shape);

        async Task RunPartsAsync(
            BankNode[] nodes, Actors.Status.ClusterStatus status, string folder, Story story, CancellationToken stop)
        {
            using var interrupted = stop.Register(() => story.DidNotHold("the run was interrupted"));
            using var errors = new ServerErrors(nodes, story);
            using var cluster = new DistantCluster(nodes, folder, story, stop);
            foreach (var part in options.Parts)
            {
                story.Say($"--- {part}");
                await cluster.Operator.TryAsync(part, () => part switch
                {
                    "costs" => CostTable.RunAsync(cluster, output),
                    "mixed" => DistantWorkload.RunAsync(cluster, options.Run),
                    "leaders" => FarNode.RunAsync(cluster),
                    "links" => BrokenLink.RunAsync(cluster),
                    "read-only" => ReadOnlyRounds.RunAsync(cluster, Shape, options, errors, output),
                    _ => CopyRates.RunAsync(cluster, options.Mebibytes),
                });
                await cluster.Delays.ClearAsync();
            }

            errors.CheckLogs();
        }
    }
}
