namespace ShardedKv.Raft;

/// <param name="Match">The follower's log is durable and equal to the leader's up to here.</param>
public sealed record FollowerStatus(ReplicaId Replica, LogIndex Match);
