namespace ShardedKv.Raft;

/// <param name="Match">The follower's log is durable and equal to the leader's up to here.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record FollowerStatus(ReplicaId Replica, LogIndex Match)
{
    /// <summary>As in <see cref="Raft.Replica.SetReadOnlyLearners"/>.</summary>
    public bool IsReadOnly { get; init; }
}
