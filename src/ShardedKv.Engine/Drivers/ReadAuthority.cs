using ShardedKv.Raft;
using ShardedKv.Raft.Memberships;

namespace ShardedKv.Engine.Drivers;

/// <summary>Holds the facts that allow a replica to answer reads without asking its group.</summary>
/// <param name="Commit">The commit index if the replica leads and has committed an entry in its term, and otherwise
/// zero.</param>
/// <param name="IsSoleVoter">Whether the replica leads and is the only voter, so that no other can be elected.</param>
/// <param name="LeaseEnd">The time before which no other replica can be elected. Null unless this replica leads and has
/// a lease.</param>
/// <param name="FreshAt">The store holds everything that was committed at this time.</param>
/// <param name="Term">The replica has voted in no later term.</param>
/// <param name="LeaderMembership">The group's membership if the replica leads and has committed an entry in its term,
/// and otherwise null.</param>
internal readonly record struct ReadAuthority(
    LogIndex Commit, bool IsSoleVoter, MonotonicTime? LeaseEnd, MonotonicTime? FreshAt, Term Term = default,
    Membership? LeaderMembership = null)
{
    /// <summary>Starving updates have claimed keys here, so the reads of other updates may have to wait.</summary>
    public bool HasClaimedKeys { get; init; }
}
