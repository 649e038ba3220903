using ShardedKv.Engine.Network;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Admission;

/// <summary>Counts and limits the admitted requests of one lane of an <see cref="AdmissionQueue{TClient}"/>. A lane is
/// a class of requests that share a concurrency limit, such as the reads of one group.</summary>
/// <remarks>A lock renewal waits behind everything that the lane has admitted, so the lane adapts its limits as TCP
/// adapts its window: they start low, grow while replies come quickly, and shrink when replies are slow. A limit whose
/// minimum equals its maximum is fixed.</remarks>
internal sealed class AdmissionLane(int requestsMin, int requestsMax, long bytesMin, long bytesMax)
{
    /// <summary>A reply that takes this long counts as slow. The threshold grows between distant nodes.</summary>
    public const long SlowMilliseconds = 250;

    /// <summary>A request can take up to three round trips without waiting in any queue, so four count as
    /// slow.</summary>
    private const int SlowRoundTrips = 4;

    /// <summary>After this long without requests the limits return to their minimums, because the next requests may be
    /// of another kind.</summary>
    private const long IdleMilliseconds = 1_000;

    private const int RepliesAveraged = 8;

    /// <summary>The reply size that is assumed until replies have come, so that a burst of reads begins with about 128
    /// in flight.</summary>
    private const long UnknownReplyBytes = 16 << 10;

    private int _limit;
    private long _bytesLimit;
    private int _requests;
    private long _bytes;
    private long _replyBytes;
    private MonotonicTime? _leftAt;

    /// <summary>Whether each request is also charged the average size of recent replies. This is set for reads, which
    /// are small but may return a megabyte each.</summary>
    public bool CountsReplies { get; init; }

    /// <summary>The group for whose leader its requests wait; null if there is no single such group.</summary>
    public GroupId? Awaited { get; init; }

    /// <summary>Admits a request if it is within the limits. An empty lane admits a request of any size.</summary>
    public bool TryEnter(long bytes, MonotonicTime now)
    {
        if (_requests == 0)
        {
            var isIdle = _leftAt is not { } left || now.Milliseconds - left.Milliseconds > IdleMilliseconds;
            _replyBytes = isIdle && CountsReplies ? UnknownReplyBytes : _replyBytes;
            _limit = isIdle ? requestsMin : Math.Max(_limit, requestsMin);
            _bytesLimit = isIdle ? bytesMin : Math.Max(_bytesLimit, bytesMin);
        }
        else if (_requests >= _limit || _bytes + bytes + (_requests * _replyBytes) > _bytesLimit)
        {
            return false;
        }

        _requests++;
        _bytes += bytes;
        return true;
    }

    /// <summary>Releases an answered request's share, and adapts the limits to how long it took.</summary>
    /// <param name="replyBytes">The size of the reply; null if the request failed, which says nothing about the size of
    /// values.</param>
    public void Leave(in AdmissionTicket place, MonotonicTime now, long? replyBytes, LinkMap links)
    {
        var moved = place.Bytes;
        if (CountsReplies && replyBytes is { } read)
        {
            _replyBytes += (read - _replyBytes) / RepliesAveraged;
            moved += read;
        }

        var isSlow = now.Milliseconds - place.Since.Milliseconds >= links.Fit(SlowMilliseconds, SlowRoundTrips);
        _limit = Math.Clamp(_limit + (isSlow ? -1 : _requests >= _limit ? 1 : 0), requestsMin, requestsMax);
        _bytesLimit = Math.Clamp(_bytesLimit + (isSlow ? -moved : moved / 4), bytesMin, bytesMax);
        _requests--;
        _bytes -= place.Bytes;
        _leftAt = now;
    }
}

/// <summary>Records the share of a lane that an admitted request holds.</summary>
/// <param name="Lane">Null if the request is exempt from the lanes.</param>
/// <param name="Since">When the request was admitted.</param>
internal readonly record struct AdmissionTicket(AdmissionLane? Lane, long Bytes, MonotonicTime Since = default);
