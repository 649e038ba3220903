using ShardedKv.Core.Requests;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Watches;

/// <summary>Tracks how recently a shard's feed was known to be up to date.</summary>
/// <remarks>
/// A replica holds a feed's poll until something changes, so an idle shard and an unreachable one look alike. A probe
/// tells them apart. It is a linearizable read of the shard's revision, which only a leader with a quorum answers. The
/// feed is confirmed once it has all changes up to that revision.
/// </remarks>
internal sealed class FeedContact
{
    private MonotonicTime? _confirmedAt;
    private MonotonicTime? _waitingSince;
    private Revision? _awaited;
    private bool _isProbeOut;

    /// <summary>When the newest probe was sent; null before the first.</summary>
    public MonotonicTime? ProbedAt { get; private set; }

    /// <summary>The leader has named a revision that the feed has not reached yet.</summary>
    public bool IsBehind => _awaited is not null;

    public bool MayProbe => !_isProbeOut && !IsBehind;

    /// <summary>Whether the feed has every change that was made longer than <paramref name="age"/> ago.</summary>
    public bool IsConfirmedWithin(TimeSpan age, MonotonicTime now) =>
        now.Milliseconds - _confirmedAt?.Milliseconds <= age.TotalMilliseconds;

    /// <summary>
    /// Whether the feed has waited for a confirmation for at least <paramref name="time"/> without any progress.
    /// </summary>
    public bool HasWaited(TimeSpan time, MonotonicTime now) =>
        now.Milliseconds - _waitingSince?.Milliseconds >= time.TotalMilliseconds;

    public void ProbeSent(MonotonicTime now)
    {
        (ProbedAt, _isProbeOut) = (now, true);
        _waitingSince ??= now;
    }

    /// <param name="newest">The shard's revision; null when the probe has failed.</param>
    public void ProbeEnded(Revision? newest) => (_awaited, _isProbeOut) = (newest, false);

    /// <summary>Call when the leader has answered. The timeout for fetching its changes starts now.</summary>
    public void LeaderAnswered(MonotonicTime now) => _waitingSince = now;

    /// <summary>
    /// Call when a poll has been answered. If the feed is still behind, its timeout restarts.
    /// </summary>
    public void Advanced(MonotonicTime now) => _waitingSince = IsBehind ? now : _waitingSince;

    /// <returns>True when the feed has now reached the revision that the probe named.</returns>
    public bool TryConfirm(Revision tip)
    {
        if (_awaited is not { } awaited || tip < awaited)
        {
            return false;
        }

        (_confirmedAt, _awaited, _waitingSince) = (ProbedAt, null, null);
        return true;
    }
}
