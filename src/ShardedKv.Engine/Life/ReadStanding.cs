using ShardedKv.Raft;

namespace ShardedKv.Engine.Life;

/// <summary>Why a replica may answer reads without asking its group.</summary>
/// <param name="Commit">Of a leader that has committed in its term; otherwise zero.</param>
/// <param name="IsSoleVoter">It leads, and no other replica can be elected.</param>
/// <param name="LeaseEnd">It leads, and no other replica can be elected before this time.</param>
/// <param name="FreshAt">The store holds everything that was committed at this time.</param>
/// <param name="Term">The replica has voted in no later term.</param>
/// <param name="Leads">The members of such a leader; otherwise null.</param>
internal readonly record struct ReadStanding(
    LogIndex Commit, bool IsSoleVoter, MonotonicTime? LeaseEnd, MonotonicTime? FreshAt, Term Term = default,
    Membership? Leads = null)
{
    /// <summary>Starving updates have claimed keys here, so the reads of other updates may have to wait.</summary>
    public bool HasClaimedKeys { get; init; }
}
