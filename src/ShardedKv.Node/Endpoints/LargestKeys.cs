using System.Collections.Immutable;
using System.Diagnostics;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Operations;
using ShardedKv.Core.Requests;

namespace ShardedKv.Node.Endpoints;

/// <summary>One search for the keys with the largest values. It reads through them a page at a time.</summary>
internal sealed class LargestKeys(KeyRange range, Key? after, int count, long bytesMin)
{
    /// <summary>While the cluster is in use, each page is followed by a pause that is so many times as long. Even a
    /// page that takes all processors of all nodes then costs the clients less than 2 %.</summary>
    public const int RestFactor = 60;

    /// <summary>Below this many requests per second, the search does not pause.</summary>
    public const double BusyRateMin = 100;

    /// <summary>A page that earns a longer pause was held up by something else, such as an election.</summary>
    private static readonly TimeSpan PauseMax = TimeSpan.FromMinutes(2);

    private static readonly TimeSpan StatusWait = TimeSpan.FromSeconds(1);

    /// <summary>The largest first.</summary>
    public ImmutableArray<ScannedRow> Found { get; private set; } = [];

    /// <summary>After the search: the last key that was examined, or null if all were.</summary>
    public Key? Next { get; private set; } = after;

    /// <summary>How long to wait before the next page.</summary>
    public TimeSpan Pause { get; private set; }

    /// <summary>Reads pages for up to half of <paramref name="time"/>, so that a slow last page still ends in time.
    /// </summary>
    /// <returns>The reply with which the store has failed, or null.</returns>
    public async Task<KvReply?> RunAsync(
        IKvStore store, IClusterOperator cluster, TimeSpan time, CancellationToken gone)
    {
        var began = Stopwatch.GetTimestamp();
        bool? isBusy = null;
        while (true)
        {
            var asked = Stopwatch.GetTimestamp();
            var reply = await store.AskAsync(NextPage(), time, gone).ConfigureAwait(false);
            if (reply is not Scanned page)
            {
                return reply;
            }

            var earned = RestFactor * Stopwatch.GetElapsedTime(asked);
            (Found, Next) = ([.. Found.Concat(page.Rows).OrderByDescending(BytesOf).Take(count)], page.Next);
            if (Next is null)
            {
                return null;
            }

            isBusy ??= await IsBusyAsync(cluster).ConfigureAwait(false);
            Pause = isBusy == false ? TimeSpan.Zero : earned < PauseMax ? earned : PauseMax;
            if (Stopwatch.GetElapsedTime(began) + Pause >= time / 2)
            {
                return null;
            }

            await Task.Delay(Pause, gone).ConfigureAwait(false);
        }
    }

    private static long BytesOf(ScannedRow row) => ListedSize.Decode(row.Value.Span).Bytes;

    private static async Task<bool> IsBusyAsync(IClusterOperator cluster)
    {
        try
        {
            return (await cluster.StatusAsync(StatusWait).ConfigureAwait(false)).Load?.RequestsPerSecond >= BusyRateMin;
        }
        catch (TimeoutException)
        {
            return true;
        }
    }

    // Once enough keys are found, the shards send only those that would displace one.
    private Scan NextPage() => new(range)
    {
        View = ScanView.Sizes,
        After = Next,
        ValueBytesMin = Found.Length < count ? bytesMin : BytesOf(Found[^1]) + 1,
    };
}
