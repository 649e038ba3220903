using ShardedKv.Actors.Threads;
using ShardedKv.Testing.Servers;
using static System.FormattableString;

namespace ShardedKv.EndToEnd.Benchmarks;

/// <summary>How soon the balancer spreads a skewed load, and whether it then stays still.</summary>
internal static class BalanceMeasurement
{
    public const string Usage = """
        balance [SECONDS]

        Six clients send four fifths of their requests to the shards that one of three nodes leads, for SECONDS (240).
        The nodes have the default settings. Printed are the busiest node's share every ten seconds, and the moves.
        """;

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan ThinkTime = TimeSpan.FromMilliseconds(3);

    public static async Task RunAsync(int seconds, string data, TextWriter output)
    {
        await using var cluster = await RunningCluster.StartAsync(data, FreePorts.Blocks(3));
        var node = cluster.Addresses[0];
        var keys = Skew.KeysFor(await cluster.WaitForAsync(node, "each node leads a group", Skew.HasEvenLeaders));
        LoadClient[] clients = [.. Enumerable.Range(0, 6).Select(client =>
            new LoadClient(cluster.Addresses[client % 3], keys, client == 0 ? new byte[256] : null, ThinkTime))];
        using var end = new CancellationTokenSource(TimeSpan.FromSeconds(seconds));
        var began = DateTimeOffset.UtcNow;
        var load = Task.WhenAll(clients.Select(client => client.RunAsync(end.Token)));
        while (!await load.EndsWithinAsync(Interval))
        {
            var status = await cluster.StatusAsync(node);
            var (time, rate) = (DateTimeOffset.UtcNow - began, status.Load?.RequestsPerSecond);
            output.WriteLine(Invariant($"{time.TotalSeconds,4:0} s: {Skew.BusiestShare(status):P0} of {rate:0}/s"));
        }

        foreach (var move in (await cluster.StatusAsync(node)).Balance!.Moves.Reverse())
        {
            output.WriteLine(Invariant($"After {(move.At!.Value - began).TotalSeconds:0} s: {move.Reason}"));
        }

        output.WriteLine($"{clients.Sum(client => client.Errors)} requests failed.");
    }
}
