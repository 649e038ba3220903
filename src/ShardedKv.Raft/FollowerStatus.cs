namespace ShardedKv.Raft;

/// <summary>Reports how far a leader has replicated its log to one other member.</summary>
/// <param name="Match">The last index up to which the follower's log is durable and equal to the leader's.</param>
internal sealed record FollowerStatus(ReplicaId Replica, LogIndex Match)
{
    /// <summary>
    /// Whether the member is a read-only learner. See <see cref="Raft.Replica.SetReadOnlyLearners"/>.
    /// </summary>
    public bool IsReadOnly { get; init; }
}
