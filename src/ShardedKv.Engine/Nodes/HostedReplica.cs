using ShardedKv.Raft;

namespace ShardedKv.Storage;

/// <summary>Identifies a replica that a node hosts, as the data directory records it.</summary>
/// <param name="Initial">The membership that the replica starts with; the log's entries change it.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record HostedReplica(GroupId Group, ReplicaId Replica, Membership Initial);
