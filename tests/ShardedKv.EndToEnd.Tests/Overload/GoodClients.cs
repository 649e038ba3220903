using System.Diagnostics;
using ShardedKv.Client;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;

namespace ShardedKv.EndToEnd.Tests.Overload;

/// <summary>Ordinary clients and health checks of one node, which must be served whatever others do.</summary>
internal static class GoodClients
{
    private static readonly TimeSpan ProbeTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan RecoveryMax = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan SpeedWindow = TimeSpan.FromSeconds(ScarceCluster.MeasuresSpeed ? 1 : 0.5);

    /// <summary>Fails if a health check is not answered in time, or a request does not succeed within its deadline.
    /// </summary>
    /// <returns>A report.</returns>
    public static async Task<string> AreServedAsync(Uri node, TimeSpan time)
    {
        using var kept = new KvClient(new KvClientOptions([node]));
        var waits = await Task.WhenAll(
            RepeatAsync(time, () => ProbeAsync(node, "/healthz/live")),
            RepeatAsync(time, () => ProbeAsync(node, "/metrics")),
            RepeatAsync(time, () => WriteAndReadAsync(kept, "medium", 60_000)),
            RepeatAsync(time, async () =>
            {
                using var fresh = new KvClient(new KvClientOptions([node]));
                await WriteAndReadAsync(fresh, "small", 100);
            }));
        return $"longest waits in ms: liveness {waits[0]}, metrics {waits[1]}, kept connection {waits[2]}, new connection {waits[3]}";
    }

    /// <returns>Puts a second of eight clients. In a long run it is the median of five measurements.</returns>
    public static async Task<double> UsualSpeedAsync(Uri node)
    {
        List<double> speeds = [];
        while (speeds.Count < (ScarceCluster.MeasuresSpeed ? 5 : 1))
        {
            speeds.Add(await SpeedAsync(node));
        }

        return speeds.Order().ElementAt(speeds.Count / 2);
    }

    /// <returns>Puts a second of eight clients.</returns>
    private static async Task<double> SpeedAsync(Uri node)
    {
        using var client = new KvClient(new KvClientOptions([node]));
        var watch = Stopwatch.StartNew();
        var done = await Task.WhenAll(Enumerable.Range(0, 8).Select(async number =>
        {
            var count = 0;
            while (watch.Elapsed < SpeedWindow)
            {
                count += await client.Store.AskAsync(new Put(Key.FromText($"speed/{number}"), new byte[100])) is Done ? 1 : 0;
            }

            return count;
        }));
        return done.Sum() / watch.Elapsed.TotalSeconds;
    }

    /// <summary>A long run asks for nine tenths of the earlier speed, which is as close as two measurements agree. A
    /// short one has no reliable figure to compare with, and asks for half.</summary>
    /// <returns>A report.</returns>
    public static async Task<string> AreFastAgainAsync(Uri node, double before)
    {
        var watch = Stopwatch.StartNew();
        double speed;
        List<int> slower = [];
        while ((speed = await SpeedAsync(node)) < before * (ScarceCluster.MeasuresSpeed ? 0.9 : 0.5))
        {
            slower.Add((int)speed);
            Assert.True(watch.Elapsed < RecoveryMax, $"{before:0} puts a second before, then {string.Join(", ", slower)}");
        }

        using var client = new KvClient(new KvClientOptions([node]));
        await WriteAndReadAsync(client, "afterwards", ScarceCluster.Mebibyte);
        return $"{speed:0} puts a second after {watch.Elapsed.TotalSeconds:0.0} s, {before:0} before";
    }

    private static async Task<long> RepeatAsync(TimeSpan time, Func<Task> ask)
    {
        var longest = 0L;
        for (var all = Stopwatch.StartNew(); all.Elapsed < time; await Task.Delay(TimeSpan.FromMilliseconds(100)))
        {
            var one = Stopwatch.StartNew();
            await ask();
            longest = Math.Max(longest, one.ElapsedMilliseconds);
        }

        return longest;
    }

    private static async Task ProbeAsync(Uri node, string path)
    {
        using var http = new HttpClient { Timeout = ProbeTimeout };
        await http.GetStringAsync(new Uri(node, path));
    }

    private static async Task WriteAndReadAsync(KvClient client, string key, int bytes)
    {
        var written = await client.Store.AskAsync(new Put(Key.FromText(key), new byte[bytes]));
        Assert.True(written is Done, $"A put of {bytes} bytes was answered {written}");
        var read = await client.Store.AskAsync(new Get(Key.FromText(key)));
        Assert.True(read is Found found && found.Value.Length == bytes, $"A get of {bytes} bytes was answered {read}");
    }
}
