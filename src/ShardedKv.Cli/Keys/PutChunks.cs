using System.Runtime.CompilerServices;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;

namespace ShardedKv.Cli.Keys;

/// <summary>Cuts any number of puts into chunks, and keeps a few of those under way.</summary>
internal static class PutChunks
{
    /// <summary>Enough for all shards to have some. A run that is continued must cut its rows as the first one did.
    /// </summary>
    public const int PutsMax = 2000;

    /// <summary>While the nodes write one chunk to their disks, they can read and apply others.</summary>
    public const int UnderWayMax = 4;

    private const int BytesMax = PutMany.BytesMax / 4;

    /// <summary>Yields each chunk with its answer, in the order of the rows. A chunk that repeats a key waits until the
    /// caller has accepted the earlier one's answer, so the last row of a key wins. A failure to read a row is thrown
    /// after the answers to the chunks before it.</summary>
    /// <remarks>Nothing is sent behind a chunk that the store may well refuse, because the user will then edit the rows
    /// and continue.</remarks>
    /// <param name="underWayMax">At most <see cref="UnderWayMax"/>.</param>
    /// <param name="send">Gets the chunks in their order. It is cancelled if the caller stops early.</param>
    public static async IAsyncEnumerable<(Put[] Puts, T Answer)> SendAsync<T>(
        Func<CancellationToken, IAsyncEnumerable<Put>> read,
        int underWayMax,
        Func<Put[], CancellationToken, Task<T>> send,
        [EnumeratorCancellation] CancellationToken cancellation)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var chunks = CutAsync(read(ended.Token)).GetAsyncEnumerator(CancellationToken.None);
        var underWay = new Queue<(Put[] Puts, Task<T> Answer)>();
        var keys = new HashSet<Key>();
        var (longestKey, longestValue, isDoubtful) = (0, 0, false);
        var next = ReadNextAsync();
        try
        {
            while (true)
            {
                while (underWay.TryPeek(out var oldest) && !await MaySendNextAsync(oldest.Answer).ConfigureAwait(false))
                {
                    yield return (oldest.Puts, await oldest.Answer.ConfigureAwait(false));
                    keys.ExceptWith(underWay.Dequeue().Puts.Select(put => put.Key));
                }

                if (!await next.ConfigureAwait(false))
                {
                    yield break;
                }

                var puts = chunks.Current;
                next = ReadNextAsync();
                isDoubtful = false;
                foreach (var put in puts)
                {
                    // The cluster's limits are not known here, but what it has taken before is within them.
                    isDoubtful |= put.Key.Span.Length > longestKey || put.Value.Length > longestValue
                        || ObjectHead.IsHead(put.Value.Span);
                    longestKey = Math.Max(longestKey, put.Key.Span.Length);
                    longestValue = Math.Max(longestValue, put.Value.Length);
                }

                keys.UnionWith(puts.Select(put => put.Key));
                underWay.Enqueue((puts, send(puts, ended.Token)));
            }
        }
        finally
        {
            await ended.CancelAsync().ConfigureAwait(false);
            await Task.WhenAll([next, .. underWay.Select(chunk => (Task)chunk.Answer)])
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await chunks.DisposeAsync().ConfigureAwait(false);
        }

        Task<bool> ReadNextAsync() => Task.Run(() => chunks.MoveNextAsync().AsTask(), CancellationToken.None);

        async Task<bool> MaySendNextAsync(Task oldest)
        {
            await Task.WhenAny(oldest, next).ConfigureAwait(false);
            return !oldest.IsCompleted && !isDoubtful && underWay.Count < underWayMax && next.IsCompletedSuccessfully
                && await next.ConfigureAwait(false) && !Array.Exists(chunks.Current, put => keys.Contains(put.Key));
        }
    }

    private static async IAsyncEnumerable<Put[]> CutAsync(IAsyncEnumerable<Put> puts)
    {
        var chunk = new List<Put>();
        var bytes = 0;
        await foreach (var put in puts.ConfigureAwait(false))
        {
            var size = put.Key.Memory.Length + put.Value.Length;
            if (chunk.Count == PutsMax || (chunk.Count > 0 && bytes + size > BytesMax))
            {
                yield return [.. chunk];
                chunk.Clear();
                bytes = 0;
            }

            chunk.Add(put);
            bytes += size;
        }

        if (chunk.Count > 0)
        {
            yield return [.. chunk];
        }
    }
}
