using System.Collections.Concurrent;
using System.Diagnostics;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;

namespace ShardedKv.EndToEnd.Benchmarks.Floods;

/// <summary>Sends requests through the embedded API at a fixed rate, whether or not they are answered.</summary>
/// <param name="kind">put, put-many, or a kind of request for the keys <c>big/0</c> to <c>big/63</c>.</param>
/// <param name="bytes">Of the values of puts.</param>
internal sealed class Flood(IKvStore store, string kind, int bytes)
{
    private const int Keys = 64;
    private const int PatientClients = 64;

    private readonly ConcurrentDictionary<string, int> _replies = [];
    private readonly byte[] _value = new byte[bytes];
    private int _sent;

    /// <param name="rate">Requests a second; 0: as many as are answered.</param>
    /// <returns>How many replies of each type came.</returns>
    public async Task<IReadOnlyDictionary<string, int>> RunAsync(int rate, TimeSpan time)
    {
        var watch = Stopwatch.StartNew();
        if (rate == 0)
        {
            await Task.WhenAll(Enumerable.Range(0, PatientClients).Select(async _ =>
            {
                while (watch.Elapsed < time)
                {
                    await AskAsync();
                }
            }));
            return _replies;
        }

        for (; watch.Elapsed < time; await Task.Delay(TimeSpan.FromMilliseconds(5)))
        {
            for (var due = watch.Elapsed.TotalSeconds * rate; _sent < due && watch.Elapsed < time;)
            {
                _ = AskAsync();
            }
        }

        while (_replies.Values.Sum() < _sent)
        {
            await Task.Delay(TimeSpan.FromMilliseconds(20));
        }

        return _replies;
    }

    private static Key Big(int number) => Key.FromText($"big/{number % Keys}");

    private async Task AskAsync()
    {
        var number = Interlocked.Increment(ref _sent);
        var reply = await store.AskAsync(
            kind switch
            {
                "put" => new Put(Key.FromText($"flood/{number % (4 * Keys)}"), _value),
                "put-many" => new PutMany(
                    [.. Enumerable.Range(0, PutMany.PutsMax).Select(key => new Put(Key.FromText($"tiny/{key}"), _value))]),
                "get" => new Get(Big(number)),
                "mixed" => (number % 4) switch
                {
                    0 => new Get(Big(number / 4)),
                    1 => new GetMany([.. Enumerable.Range(number, 8).Select(Big)]),
                    2 => new Scan(KeyRange.Prefix("big/")),
                    _ => new Expire(Big(number / 4), null),
                },
                _ => throw new ArgumentException($"There is no flood of the kind '{kind}'."),
            },
            TimeSpan.FromSeconds(4));
        _replies.AddOrUpdate(reply.GetType().Name, 1, (_, count) => count + 1);
    }
}
