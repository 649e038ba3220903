using System.Diagnostics;
using ShardedKv.Actors.Status;
using ShardedKv.EndToEnd.Benchmarks.Gaps;

namespace ShardedKv.EndToEnd.Benchmarks.Networks;

/// <summary>Measures a move and a replica's rebuild on distant links, beside plain TCP.</summary>
internal static class CopyRates
{
    private const int RoundTrip = 100;
    private const int ValueBytes = 64 * 1024;
    private const double MegabytesPerSecondEnough = 20;
    private const double ShareOfTcpMin = 0.7;

    public static async Task RunAsync(DistantCluster cluster, int mebibytes)
    {
        var shard = (await cluster.SettleAsync()).Shards[0];
        var bytes = (long)mebibytes << 20;
        var prefix = Uri.EscapeDataString(DistantCluster.PrefixOf(shard));
        var keys = Enumerable.Range(0, (int)(bytes / ValueBytes)).Select(number => $"{prefix}{number}");
        await Filling.RunAsync([cluster.Nodes[0].Address], keys, new byte[ValueBytes]).WaitAsync(cluster.Stop);
        await cluster.DelayAsync(RoundTrip);
        var tcp = await PlainTcp.MeasureAsync(1, 2, cluster.Stop);
        cluster.Story.Say($"Plain TCP at {RoundTrip} ms carries {tcp:0.0} MB/s.");

        // Nodes that have just started spend much of the processor on compiling, so the first move is not judged.
        await MoveAsync(cluster, bytes, tcp, isWarmUp: true);
        await MoveAsync(cluster, bytes, tcp, isWarmUp: false);
        await RebuildAsync(cluster, bytes, tcp);
    }

    private static async Task MoveAsync(DistantCluster cluster, long bytes, double tcp, bool isWarmUp)
    {
        var status = await cluster.SettleAsync();
        var (shard, group) = cluster.DistantMove(status);
        var (from, to) = (cluster.LeaderOf(status, shard.Group), cluster.LeaderOf(status, group));
        var before = cluster.Nodes.ToDictionary(node => node, node => TestNetwork.BytesReceivedBy(node.Number));
        var (since, copied) = (Stopwatch.StartNew(), 0L);
        using var http = NodeHttp.Client(TimeSpan.FromSeconds(30));
        using var body = new StringContent($$"""{"shard":{{shard.Shard}},"group":{{group}}}""");
        var address = new Uri(to.Address, "/v1/controller/move?timeout=2s");
        using var answer = await http.PostAsync(address, body, cluster.Stop);
        answer.EnsureSuccessStatusCode();
        var done = await cluster.Operator.TryWaitForAsync(
            now =>
            {
                var row = now.Shards[shard.Shard];
                copied = Math.Max(copied, row.Copy?.Bytes ?? 0);
                return row.Group == group && row.State == "Serving";
            },
            LimitOf(bytes, tcp));
        var what = $"The {(isWarmUp ? "warm-up " : "")}move from {from} to {to}";
        Judge(cluster, what, done is null ? copied : bytes, since.Elapsed, tcp, isWarmUp);
        cluster.Story.Say(string.Join(" ", cluster.Nodes.Select(node =>
            $"{node} has received {(TestNetwork.BytesReceivedBy(node.Number) - before[node]) / 1e6:0} MB.")));
        if (done is null)
        {
            await cluster.Delays.ClearAsync();
            await cluster.SettleAsync();
            await cluster.DelayAsync(RoundTrip);
        }
    }

    /// <summary>The time runs from the arrival of the first MiB, because the start of a process copies nothing.
    /// </summary>
    private static async Task RebuildAsync(DistantCluster cluster, long bytes, double tcp)
    {
        await cluster.SettleAsync();
        var node = cluster.Nodes[^1];
        await node.StopAsync().WaitAsync(cluster.Stop);
        Directory.Delete(node.DataDirectory, recursive: true);
        await cluster.DelayAsync(RoundTrip);
        var before = TestNetwork.BytesReceivedBy(node.Number);
        node.Start();
        var since = Stopwatch.StartNew();
        while (Received() < 1 << 20 && since.Elapsed < cluster.Operator.Patience)
        {
            await Task.Delay(20, cluster.Stop);
        }

        cluster.Story.Say($"{node} started with an empty disk. Data came after {since.Elapsed.TotalSeconds:0.0} s.");
        since.Restart();
        var done = await cluster.Operator.TryWaitForAsync(IsRebuilt, LimitOf(bytes, tcp));
        Judge(cluster, $"The rebuild of {node}", Math.Min(bytes, Received()), since.Elapsed, tcp);
        cluster.Story.Say($"{node} has received {Received() / 1e6:0} MB{(done is null ? " so far" : "")}.");
        await cluster.Delays.ClearAsync();
        await cluster.Operator.WaitForAsync($"{node} is rebuilt", IsRebuilt);

        long Received() => TestNetwork.BytesReceivedBy(node.Number) - before;

        bool IsRebuilt(ClusterStatus now) => Received() >= bytes && StatusClient.HasLeaders(now) && now.Groups.All(
            group => group.Replicas.Any(row => row.Node == $"{node}" && row.Role is "leader" or "follower"));
    }

    private static double BarOf(double tcp) => Math.Min(MegabytesPerSecondEnough, ShareOfTcpMin * tcp);

    /// <summary>A copy that is not over by then has missed the bar.</summary>
    private static TimeSpan LimitOf(long bytes, double tcp) => TimeSpan.FromSeconds(10 + (bytes / 1e6 / BarOf(tcp)));

    private static void Judge(
        DistantCluster cluster, string what, long bytes, TimeSpan time, double tcp, bool isWarmUp = false)
    {
        var rate = bytes / 1e6 / time.TotalSeconds;
        Action<string> tell = isWarmUp || rate >= BarOf(tcp)
            ? cluster.Story.Say
            : line => cluster.Story.DidNotHold(line);
        tell($"{what} copied {bytes / 1e6:0} MB in {time.TotalSeconds:0.0} s: {rate:0.0} MB/s, or"
            + $" {100 * rate / tcp:0} % of TCP. The bar is {BarOf(tcp):0.0} MB/s.");
    }
}
