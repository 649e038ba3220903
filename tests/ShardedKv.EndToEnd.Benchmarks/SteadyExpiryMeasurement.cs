using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;
using ShardedKv.Client;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.EndToEnd.Benchmarks.Raw;

namespace ShardedKv.EndToEnd.Benchmarks;

/// <summary>Whether the removal of keys keeps up with clients that put nothing but keys that expire.</summary>
internal static class SteadyExpiryMeasurement
{
    public const string Usage = """
        steady-expiry [CLIENTS]

        Three node processes. So many clients (64) put new keys that expire after 2 s, as fast as they can. Printed is, for keys put in 15 s after a warm-up of 30 s, how long after its end
        a watcher hears of a key's removal. The end is counted from when the put was sent, so the figures err on the late side.
        """;

    /// <summary>Of so many keys one is watched: the watcher is to take little of the machine.</summary>
    private const int WatchedEvery = 50;

    private const string Watched = "watched/";

    private static readonly TimeSpan Driver = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan Warmup = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan Measured = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan LateMax = TimeSpan.FromMinutes(2);

    public static async Task RunAsync(int clients, string data, TextWriter output)
    {
        await using var cluster = await RunningCluster.StartAsync(data, FreePorts.Blocks(3));
        await cluster.WaitForAsync(cluster.Addresses[0], "all groups have leaders", StatusClient.HasLeaders);
        using var client = new KvClient(new KvClientOptions(cluster.Addresses));
        using var patience = new CancellationTokenSource(Warmup + Measured + LateMax);
        await using var news = client.WatchAsync(new Watch(KeyRange.Prefix(Watched)), patience.Token).GetAsyncEnumerator();
        await news.MoveNextAsync();

        var clock = Stopwatch.StartNew();
        var sent = new ConcurrentDictionary<Key, TimeSpan>();
        var putting = Task.WhenAll(Enumerable.Range(0, clients).Select(number => Task.Run(() => PutAsync(cluster.Addresses[number % 3], number, clock, sent))));
        List<TimeSpan> late = [];
        while (!(putting.IsCompleted && sent.IsEmpty) && await news.MoveNextAsync())
        {
            foreach (var change in news.Current.Changes)
            {
                if (change.Kind == ChangeKind.Expired && sent.TryRemove(change.Key, out var at) && IsMeasured(at))
                {
                    late.Add(clock.Elapsed - at - Driver);
                }
            }
        }

        var put = (await putting).Sum();
        late.Sort();
        output.WriteLine(string.Create(
            CultureInfo.InvariantCulture,
            $"{clients} clients put {put / Measured.TotalSeconds:0} keys a second. Of {late.Count} watched ones the removal was told after "
            + $"p50 {late[late.Count / 2].TotalMilliseconds:0} ms, p99 {late[late.Count * 99 / 100].TotalMilliseconds:0} ms, at most {late[^1].TotalMilliseconds:0} ms"));
    }

    private static bool IsMeasured(TimeSpan at) => at >= Warmup && at < Warmup + Measured;

    /// <summary>Goes on until the last measured key has ended, so that this one, too, is removed under load.</summary>
    /// <param name="sent">Gets the watched keys that are there.</param>
    /// <returns>Keys put in the measured time.</returns>
    private static async Task<int> PutAsync(Uri address, int client, Stopwatch clock, ConcurrentDictionary<Key, TimeSpan> sent)
    {
        using var connection = await HttpConnection.ConnectAsync(address, CancellationToken.None);
        var value = new byte[256];
        var count = 0;
        for (var number = 0; clock.Elapsed is var at && at < Warmup + Measured + (2 * Driver); number++)
        {
            var isWatched = number % WatchedEvery == 0;
            var key = $"{(isWatched ? Watched : "other/")}{client}/{number}";
            if (isWatched)
            {
                sent[Key.FromText(key)] = at;
            }

            var answer = await connection.SendAsync(HttpRequestText.Of("PUT", address, $"/v1/kv/{key}?expires-after={Driver.TotalSeconds}s", value), CancellationToken.None);
            count += answer.IsSuccess && IsMeasured(at) ? 1 : 0;
            if (!answer.IsSuccess)
            {
                sent.TryRemove(Key.FromText(key), out _);
            }
        }

        return count;
    }
}
