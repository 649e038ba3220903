using System.Collections.Immutable;
using ShardedKv.Raft;

namespace ShardedKv.Engine.HandOff;

/// <summary>Decides when a copy has to wait for a follower of the target group.</summary>
/// <remarks>A piece is applied once a majority has it, so a copy runs at the speed of the faster followers. A slower
/// one would fall behind the start of the leader's log, and then fetch snapshots of the growing shard again and again.
/// A read-only replica is never waited for; it catches up after the copy.</remarks>
internal sealed class SlowFollowers
{
    /// <summary>A copy does not wait for a follower that has made no progress for this many milliseconds.</summary>
    private const long StallTimeoutMilliseconds = 2_000;

    private readonly Dictionary<ReplicaId, (LogIndex Match, MonotonicTime? AdvancedAt)> seen = [];

    /// <param name="isFarBehind">Whether the leader may soon drop entries that a follower with this match index still
    /// needs.</param>
    public bool AreWaitedFor(
        ImmutableArray<FollowerStatus> followers, Func<LogIndex, bool> isFarBehind, MonotonicTime now)
    {
        if (seen.Count > followers.Length)
        {
            seen.Clear();
        }

        var waits = false;
        foreach (var (replica, match) in followers.Where(follower => !follower.IsReadOnly))
        {
            var isKnown = seen.TryGetValue(replica, out var before);
            var advancedAt = isKnown && match > before.Match ? now : before.AdvancedAt;
            seen[replica] = (match, advancedAt);
            waits |= now.Milliseconds - advancedAt?.Milliseconds < StallTimeoutMilliseconds && isFarBehind(match);
        }

        return waits;
    }
}
