using ShardedKv.Core.Requests;
using ShardedKv.Engine.Drivers;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Replicas;

/// <summary>What a replica knows about how current its store is. With it, any thread can answer a read without asking
/// the replica.</summary>
/// <remarks>
/// The replica publishes a new permit before it carries out any effect of the change, so no other replica or client
/// can know more than the published permit says. A reader takes the permit first, then the time, and then a snapshot.
/// The permit therefore held at an instant during the read, and the snapshot is at least as new as that instant.
/// </remarks>
/// <param name="IssuedAt">When the permit was issued, by the node's monotonic clock.</param>
/// <param name="LogTime">The group's log time at <paramref name="IssuedAt"/>.</param>
internal sealed record ReadPermit(ReadAuthority Authority, MonotonicTime IssuedAt, LogTime LogTime)
{
    /// <summary>Log time does not pass while a process is paused for a second or more. A permit ends before that, so
    /// that it never counts such a pause.</summary>
    public const long ValidityMilliseconds = 800;

    /// <returns>The permit to publish, which is <paramref name="current"/> if that still says the same.</returns>
    public static ReadPermit Renew(ReadPermit? current, ReadAuthority standing, MonotonicTime now, LogTime logTime) =>
        current is not null && current.Authority == standing && current.LogTimeAt(now) == logTime
        && now.Milliseconds - current.IssuedAt.Milliseconds < ValidityMilliseconds / 2
            ? current
            : new ReadPermit(standing, now, logTime);

    public LogTime LogTimeAt(MonotonicTime now) => LogTime.After(Math.Max(0, now.Milliseconds - IssuedAt.Milliseconds));

    /// <returns>The index that the reader's snapshot must have reached; null if it has to ask the replica.</returns>
    public LogIndex? IndexFor(ReadTier tier, MonotonicTime now) =>
        now.Milliseconds - IssuedAt.Milliseconds >= ValidityMilliseconds ? null : tier switch
        {
            ReadTier.EventualTier or ReadTier.SessionTier => LogIndex.Zero,
            _ when Authority.IsSoleVoter => Authority.Commit,
            ReadTier.LeaseTier when now < Authority.LeaseEnd => Authority.Commit,
            ReadTier.BoundedTier bounded when IsFresh(bounded.StalenessMax, now) => LogIndex.Zero,
            _ => null,
        };

    /// <returns>The claim that a quorum must confirm for a read from a snapshot that has reached the permit's commit
    /// index. Null if the read needs no confirmation, or must go to the replica.</returns>
    public LeadClaim? ClaimFor(GroupId group, ReplicaId self, ReadTier tier, MonotonicTime now) =>
        now.Milliseconds - IssuedAt.Milliseconds < ValidityMilliseconds
        && Authority is { LeaderMembership: { } members, IsSoleVoter: false }
        && (tier is ReadTier.LinearizableTier || (tier is ReadTier.LeaseTier && Authority.LeaseEnd is null))
            ? new LeadClaim(group, self, Authority.Term, members)
            : null;

    /// <summary>An update's read only waits for claimed keys, so it is a plain get while there are none.</summary>
    /// <returns>Null if the read has to go to the replica.</returns>
    public Get? PlainGetOf(KvRequest read) =>
        (read.Turn is { Use: TurnUse.Wait } && !Authority.HasClaimedKeys ? read.WithTurn(null) : read)
            is Get { IsPlain: true } get ? get : null;

    /// <summary>The permit's age does not matter here: the replica replaces it before it acts in a later term.
    /// </summary>
    public bool Agrees(ReplicaId self, TermCheck check) => check.Voter == self && check.Term == Authority.Term;

    private bool IsFresh(TimeSpan ageMax, MonotonicTime now) =>
        now.Milliseconds - Authority.FreshAt?.Milliseconds <= ageMax.TotalMilliseconds;
}
