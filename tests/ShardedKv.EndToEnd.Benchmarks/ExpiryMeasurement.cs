using System.Diagnostics;
using System.Globalization;
using ShardedKv.Actors.Status;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;

namespace ShardedKv.EndToEnd.Benchmarks;

/// <summary>How long keys that expire together stay in the store, and what clients of other keys notice of their removal.</summary>
internal static class ExpiryMeasurement
{
    public const string Usage = """
        expiry [KEYS]

        Three node processes with one group. So many keys (50000) of half of its shards expire at one moment, while clients put keys of the other half. Printed is when the last one was
        removed, and how long puts take before and meanwhile; twice, since a process compiles what it does first.
        """;

    private const int Rounds = 2;
    private const int Shards = 16;
    private const int Clients = 16;

    private static readonly TimeSpan Warmup = TimeSpan.FromSeconds(4);
    private static readonly TimeSpan Quiet = TimeSpan.FromSeconds(4);
    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(20);

    public static async Task RunAsync(int count, string data, TextWriter output)
    {
        await using var cluster = await RunningCluster.StartAsync(data, FreePorts.Blocks(3), "--groups", "1", "--shards", $"{Shards}");
        var status = await cluster.WaitForAsync(cluster.Addresses[0], "all groups have leaders", StatusClient.HasLeaders);
        var (expiring, others) = (status.Shards.Take(Shards / 2).ToArray(), status.Shards.Skip(Shards / 2).ToArray());
        output.WriteLine($"{count} keys expire; milliseconds:\n{"removed after",13} {"puts/s before",14} {"p50",6} {"p99",6} {"puts/s meanwhile",17} {"p50",6} {"p99",6} {"longest gap",12}");
        for (var round = 1; round <= Rounds; round++)
        {
            output.WriteLine(await MeasureAsync(cluster, expiring, others, count, round));
        }
    }

    private static async Task<string> MeasureAsync(RunningCluster cluster, ShardRow[] expiring, ShardRow[] others, int count, int round)
    {
        var value = new byte[256];
        new Random(1).NextBytes(value);
        using var http = new HttpClient();
        string[] absent = [.. expiring.Select(shard => ShardKeys.Of("absent", shard).First())];
        var revision = await RevisionAsync();

        // They are to live for as long as it takes to put them, which the first tenth says.
        string[] gone = [.. ShardKeys.Of("gone", expiring).Take(count)];
        var filled = Stopwatch.GetTimestamp();
        await Filling.RunAsync(cluster.Addresses, gone.Take(count / 10), value);
        var began = Stopwatch.GetTimestamp();
        var driver = (Stopwatch.GetElapsedTime(filled, began) * 12) + Warmup + Quiet;
        await Filling.RunAsync(
            cluster.Addresses,
            gone.Select(key => string.Create(CultureInfo.InvariantCulture, $"{key}?expires-after={(long)(driver - Stopwatch.GetElapsedTime(began)).TotalMilliseconds}ms")),
            value);
        var over = began + (long)(driver.TotalSeconds * Stopwatch.Frequency);
        var quiet = over - (long)(Quiet.TotalSeconds * Stopwatch.Frequency);
        if (Stopwatch.GetTimestamp() > quiet)
        {
            throw new InvalidOperationException("The keys were put more slowly than the first ones, and there is no quiet time left to compare with.");
        }

        using var end = new CancellationTokenSource();
        string[] keys = [.. ShardKeys.Of("load", others).Take(10_000)];
        LoadClient[] clients = [.. Enumerable.Range(0, Clients).Select(number => new LoadClient(cluster.Addresses[number % 3], keys, value, TimeSpan.Zero))];
        var running = Task.WhenAll(clients.Select(client => Task.Run(() => client.RunAsync(end.Token))));
        await Task.Delay(Stopwatch.GetElapsedTime(Stopwatch.GetTimestamp(), over));

        // Each put and each removal is a revision of its shard.
        var last = revision + (count / 10) + count + count;
        while (await RevisionAsync() < last)
        {
            await Task.Delay(Poll);
        }

        var removed = Stopwatch.GetTimestamp();
        await end.CancelAsync();
        await running;
        var puts = new Timeline(clients);
        return string.Create(
            CultureInfo.InvariantCulture,
            $"{Stopwatch.GetElapsedTime(over, removed).TotalMilliseconds,13:0} {puts.Rate([(quiet, over)]),14:0} {Took(0.5, quiet, over),6:0.0} {Took(0.99, quiet, over),6:0.0}"
            + $" {puts.Rate([(over, removed)]),17:0} {Took(0.5, over, removed),6:0.0} {Took(0.99, over, removed),6:0.0} {puts.LongestGap(over, removed).TotalMilliseconds,12:0.0}");

        double Took(double part, long from, long to) => puts.Percentile(part, from, to).TotalMilliseconds;

        async Task<long> RevisionAsync() => (await Task.WhenAll(absent.Select(async (key, place) =>
        {
            using var answer = await http.GetAsync(new Uri(cluster.Addresses[place % 3], "/v1/kv/" + key));
            return answer.Headers.TryGetValues("Session-Token", out var tokens) && SessionToken.TryParse(tokens.First(), out var seen) ? seen.Of(new ShardId(expiring[place].Shard)).Value : 0;
        }))).Sum();
    }
}
