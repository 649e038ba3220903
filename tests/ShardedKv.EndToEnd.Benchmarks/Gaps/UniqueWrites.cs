using System.Diagnostics;
using System.Globalization;
using System.Net.Sockets;
using ShardedKv.EndToEnd.Benchmarks.Raw;

namespace ShardedKv.EndToEnd.Benchmarks.Gaps;

/// <summary>One client of one node that puts a new key after the other, one at a time, and keeps in mind which were acknowledged and when.</summary>
/// <param name="name">Of its keys.</param>
/// <param name="pause">From an answer to the next write.</param>
internal sealed class UniqueWrites(Uri address, string name, TimeSpan pause)
{
    // After a refusal.
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(2);

    // A node that is away may not even refuse, and TCP tries again after ever longer pauses.
    private static readonly TimeSpan Patience = TimeSpan.FromMilliseconds(500);

    private readonly List<(int Key, long Since, long At)> _acknowledged = [];

    /// <summary>Timestamps of the connections that came about.</summary>
    private readonly List<long> _connected = [];

    public int Acknowledged => _acknowledged.Count;

    /// <summary>The longest time that it asked without an acknowledgement and that ended within (<paramref name="from"/>, <paramref name="to"/>].</summary>
    public TimeSpan LongestWait(long from, long to) => _acknowledged
        .Where(write => write.At > from && write.At <= to)
        .Select(write => Stopwatch.GetElapsedTime(write.Since, write.At))
        .DefaultIfEmpty(Stopwatch.GetElapsedTime(from, to))
        .Max();

    /// <summary>When that wait ended.</summary>
    public long EndOfLongestWait(long from, long to) => _acknowledged
        .Where(write => write.At > from && write.At <= to)
        .MaxBy(write => write.At - write.Since).At;

    public long FirstAnswerAfter(long time) => _acknowledged.First(write => write.At > time).At;

    public long FirstConnectionAfter(long time) => _connected.First(at => at > time);

    /// <summary>Until it is cancelled.</summary>
    public async Task RunAsync(CancellationToken end)
    {
        HttpConnection? connection = null;
        var since = Stopwatch.GetTimestamp();
        for (var key = 0; !end.IsCancellationRequested; key++)
        {
            using var patience = new CancellationTokenSource(Patience);
            try
            {
                if (connection is null)
                {
                    connection = await HttpConnection.ConnectAsync(address, patience.Token);
                    _connected.Add(Stopwatch.GetTimestamp());
                }

                var answer = await connection.SendAsync(HttpRequestText.Of("PUT", address, Target(key), Value(key)), patience.Token);
                if (answer.IsSuccess)
                {
                    _acknowledged.Add((key, since, Stopwatch.GetTimestamp()));
                }

                if (!connection.IsOpen)
                {
                    connection.Dispose();
                    connection = null;
                }

                await Task.Delay(answer.IsSuccess ? pause : Pause, CancellationToken.None);
                since = answer.IsSuccess ? Stopwatch.GetTimestamp() : since;
            }
            catch (Exception failure) when (failure is SocketException or HttpFormatException or OperationCanceledException)
            {
                // Whether it was done is not known: the key is given up.
                connection?.Dispose();
                connection = null;
                await Task.Delay(Pause, CancellationToken.None);
            }
        }

        connection?.Dispose();
    }

    /// <returns>Of the keys that were acknowledged, those that <paramref name="node"/> does not have.</returns>
    public async Task<int> LostAsync(Uri node)
    {
        using var connection = await HttpConnection.ConnectAsync(node, CancellationToken.None);
        var lost = 0;
        foreach (var (key, _, _) in _acknowledged)
        {
            var answer = await connection.SendAsync(HttpRequestText.Of("GET", node, Target(key), []), CancellationToken.None);
            lost += answer.IsSuccess && answer.Body.Span.SequenceEqual(Value(key)) ? 0 : 1;
        }

        return lost;
    }

    private static byte[] Value(int key) => System.Text.Encoding.ASCII.GetBytes(key.ToString("d64", CultureInfo.InvariantCulture));

    private string Target(int key) => string.Create(CultureInfo.InvariantCulture, $"/v1/kv/{name}-{key}");
}
