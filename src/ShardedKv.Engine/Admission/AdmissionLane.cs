using ShardedKv.Core.Meta;
using ShardedKv.Engine.Network;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Admission;

/// <summary>Counts the admitted requests of one lane of an <see cref="AdmissionQueue{TClient}"/>.</summary>
/// <remarks>
/// A lock renewal waits behind everything that the lane has admitted, so the lane finds its limits as TCP does: they
/// start low, grow while answers come quickly, and shrink when answers are slow. Equal bounds fix a limit.
/// </remarks>
internal sealed class AdmissionLane(int requestsMin, int requestsMax, long bytesMin, long bytesMax)
{
    public const long SlowMilliseconds = 250;

    /// <summary>A request takes up to three without waiting in any queue.</summary>
    private const int SlowRoundTrips = 4;

    /// <summary>After a pause the next requests may be of another kind.</summary>
    private const long IdleMilliseconds = 1_000;

    private const int RepliesAveraged = 8;

    /// <summary>Assumed until replies have come, so that a burst of reads begins with about 128 of them.</summary>
    private const long UnknownReplyBytes = 16 << 10;

    private int _limit;
    private long _bytesLimit;
    private int _requests;
    private long _bytes;
    private long _replyBytes;
    private MonotonicTime? _leftAt;

    /// <summary>Set for reads, which are small but may return a megabyte each. They count with the size of their
    /// recent replies.</summary>
    public bool CountsReplies { get; init; }

    /// <summary>An empty lane takes a request of any size.</summary>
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

    /// <param name="replyBytes">The size of the request's reply; null if it failed, which says nothing about values.
    /// </param>
    public void Leave(in AdmissionPlace place, MonotonicTime now, long? replyBytes, LinkMap links)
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

/// <summary>What an admitted request takes of its lane.</summary>
/// <param name="Lane">Null if the request needs none.</param>
internal readonly record struct AdmissionPlace(AdmissionLane? Lane, long Bytes, MonotonicTime Since = default);
