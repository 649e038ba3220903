using System.Collections.Immutable;
using ShardedKv.Raft;

namespace ShardedKv.Engine.HandOff;

/// <summary>Tells when a copy has to wait for a follower of its own group.</summary>
/// <remarks>A piece is applied once a majority has it, so a copy runs at the pace of the quicker followers. A slower
/// one would fall off the end of the log, and then fetch snapshots of the growing shard again and again. A read-only
/// replica is never waited for; it catches up after the copy.</remarks>
internal sealed class SlowFollowers
{
    /// <summary>Nobody waits for a follower that has taken no entry for so many milliseconds.</summary>
    private const long Patience = 2_000;

    private readonly Dictionary<ReplicaId, (LogIndex Match, MonotonicTime? AdvancedAt)> seen = [];

    /// <param name="isFarBehind">Whether a follower with the log up to there may soon lose its place in it.</param>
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
            waits |= now.Milliseconds - advancedAt?.Milliseconds < Patience && isFarBehind(match);
        }

        return waits;
    }
}
