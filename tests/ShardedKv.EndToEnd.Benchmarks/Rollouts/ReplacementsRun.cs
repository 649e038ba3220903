using System.Diagnostics;
using ShardedKv.Actors;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Meta;
using ShardedKv.Node.Http;

namespace ShardedKv.EndToEnd.Benchmarks.Rollouts;

/// <summary>Measures what replaced nodes leave behind in a node and a client node that outlive them.</summary>
internal sealed class ReplacementsRun(ShardedKvExtension node, IKvStore client, PassingNodes others, TextWriter output)
{
    public const string Usage = """
        replacements [100]
        Replaces so many nodes of a cluster of three, each by one with a new address, a new name and an empty disk. One
        node and a client node live through it all. Prints the sizes of the meta group's record, the status and their
        managed memory. The exit code is 1 if the record has more entries at the end than after a warm-up, if the
        record or the status has grown by more than 2 %, or the memory by more than 3 MB. The record is measured
        without its list of the last 1,024 replaced nodes. It needs Linux.
        """;

    /// <summary>Replacements before the start, in which code runs for the first time and buffers are allocated.
    /// </summary>
    private const int WarmUp = 10;

    private const int PrintEvery = 25;

    /// <summary>Allows for counters that get more digits.</summary>
    private const double GrowthMax = 1.02;

    /// <summary>Allows for the buffers that .NET pools for each thread, and for the meta group's latest answers.
    /// </summary>
    private const long MemoryGrowthBytesMax = 3_000_000;

    /// <summary>Buffers that are in use make single readings of the memory too high, so the lowest of these counts.
    /// </summary>
    private const int Readings = 5;

    private static readonly TimeSpan ReadingPause = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan StatusWait = TimeSpan.FromSeconds(2);

    private readonly Stopwatch _since = Stopwatch.StartNew();
    private long _replaced;

    /// <returns>The exit code.</returns>
    public static async Task<int> RunAsync(int nodes, string folder, TextWriter output)
    {
        var cluster = new ReplacementCluster(folder, FreePorts.Blocks(1).Remote);
        using var others = new PassingNodes(cluster);
        using var nodeSystem = cluster.CreateSystem(ReplacementCluster.Survivor);
        using var clientSystem = cluster.CreateSystem(0);
        var node = ShardedKvExtension.Get(nodeSystem);
        await others.ReadyAsync();
        var options = new ShardedKvClientOptions { Nodes = [cluster.ContactOf(ReplacementCluster.Survivor)] };
        var client = ShardedKvClientNode.Get(clientSystem, options).Store;
        await client.WaitUntilReadyAsync(TimeSpan.FromMinutes(1));
        return await new ReplacementsRun(node, client, others, output).CompareAsync(nodes);
    }

    /// <summary>After the founding, every measurement is at the same point of a rollout: the new node is ready, and
    /// the old one has not stopped yet.</summary>
    private async Task<int> CompareAsync(int nodes)
    {
        await MeasureAsync("At the founding", ReplacementCluster.Founders);
        await others.StepAsync();
        await MeasureAsync("With the first new node");
        await ReplaceAsync(WarmUp);
        var start = await MeasureAsync($"At the start, after {WarmUp} replacements");
        var end = start;
        for (var done = 0; done < nodes; done += PrintEvery)
        {
            var count = Math.Min(PrintEvery, nodes - done);
            await ReplaceAsync(count);
            end = await MeasureAsync($"After {done + count} more");
        }

        var hasGrown = end.Entries > start.Entries || end.Record > start.Record * GrowthMax
            || end.Status > start.Status * GrowthMax || end.Memory > start.Memory + MemoryGrowthBytesMax;
        await output.WriteLineAsync(hasGrown ? "A size has grown too much." : "All sizes are within their limits.");
        return hasGrown ? 1 : 0;
    }

    private async Task ReplaceAsync(int nodes)
    {
        for (var left = nodes; left > 0; left--)
        {
            await others.StepAsync();
            if (await client.IncrementAsync("replaced") != ++_replaced)
            {
                throw new InvalidOperationException($"The counter is wrong after {_replaced} replacements.");
            }

            // As a dashboard would.
            await node.StatusAsync(StatusWait);
        }
    }

    private async Task<Sizes> MeasureAsync(string when, int nodes = ReplacementCluster.Founders + 1)
    {
        await ReplacementCluster.UntilAsync("the cluster to settle", async () =>
            await node.MetaAsync() is { } state && state.DataGroups().Length >= nodes
            && !state.Operations.Any(operation => operation.IsPending)
            && await node.StatusAsync(StatusWait) is var seen && seen.Nodes.Length == nodes
            && seen.Shards.All(shard => shard.State == "Serving"));

        // The links to departed nodes end after peer.silence-max.
        await Task.Delay(StatusWait);
        var memory = long.MaxValue;
        for (var reading = 0; reading < Readings; reading++)
        {
            await Task.Delay(ReadingPause);
            memory = Math.Min(memory, GC.GetTotalMemory(forceFullCollection: true));
        }

        // The list of replaced nodes grows up to a bound of its own, which a run does not reach.
        var meta = (await node.MetaAsync())! with { Retired = [] };
        var entries = meta.Nodes.Count + meta.Drained.Length + meta.Operations.Length + meta.Configurations.Length
            + meta.Placements.Values.Sum(placement => placement.Replicas.Length);
        var status = StatusJson.Write(await node.StatusAsync(StatusWait));
        var sizes = new Sizes(entries, MetaStateCodec.Encode(meta).Length, status.Length, memory);
        await output.WriteLineAsync(
            $"{when} ({_since.Elapsed.TotalSeconds:f0} s): record {sizes.Record} bytes ({entries} entries, "
            + $"{meta.DataGroups().Length} data groups), status {sizes.Status} bytes, memory {memory / 1_000} kB");
        return sizes;
    }

    /// <param name="Entries">The record's nodes, drained nodes, operations, shard maps and replicas.</param>
    private sealed record Sizes(int Entries, int Record, int Status, long Memory);
}
