using System.Diagnostics;
using ShardedKv.Core.Requests;

namespace ShardedKv.EndToEnd.Benchmarks.Networks;

/// <summary>Sends puts to all of the cluster's voters in turn, with keys of all shards.</summary>
internal sealed class PutLoad(DistantCluster cluster)
{
    public const int PerSecond = 150;
    public const int Writers = 16;

    private const int Keys = 1_000;

    /// <summary>Sends at a fixed rate, without waiting for replies. A client that waited would count a stall of the
    /// cluster as a single slow put. The deadline of a put limits how many are under way.</summary>
    /// <returns>The milliseconds that each put took.</returns>
    public async Task<double[]> AtFixedRateAsync(Task until)
    {
        var (since, puts) = (Stopwatch.StartNew(), new List<Task<double>>());
        while (!until.IsCompleted)
        {
            while (puts.Count <= since.Elapsed.TotalSeconds * PerSecond)
            {
                puts.Add(PutAsync(puts.Count));
            }

            await Task.Delay(1_000 / PerSecond, cluster.Stop);
        }

        var times = await Task.WhenAll(puts);
        await until;
        return times;
    }

    /// <summary>Each of the <see cref="Writers"/> sends its next put as soon as it has a reply.</summary>
    /// <returns>The puts per second.</returns>
    public async Task<double> AtFullSpeedAsync(Task until)
    {
        var (since, sent) = (Stopwatch.StartNew(), 0);
        await Task.WhenAll(Enumerable.Range(0, Writers).Select(async _ =>
        {
            while (!until.IsCompleted)
            {
                await PutAsync(Interlocked.Increment(ref sent));
            }
        }));
        await until;
        return sent / since.Elapsed.TotalSeconds;
    }

    private async Task<double> PutAsync(int number)
    {
        var voter = cluster.Nodes[number % cluster.Nodes.Length];
        var began = Stopwatch.GetTimestamp();
        var reply = await cluster.AskAsync(voter, DistantCluster.PutOf($"load/{number % Keys}"));
        return reply is Done
            ? Stopwatch.GetElapsedTime(began).TotalMilliseconds
            : throw new InvalidOperationException($"A put at {voter} failed: {reply}");
    }
}
