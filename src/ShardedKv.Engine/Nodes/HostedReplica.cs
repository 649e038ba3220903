using ShardedKv.Raft;
using ShardedKv.Raft.Memberships;

namespace ShardedKv.Engine.Nodes;

/// <summary>Identifies a replica that a node hosts, as the data directory records it.</summary>
/// <param name="Initial">The membership that the replica starts with; the log's entries change it.</param>
internal sealed record HostedReplica(GroupId Group, ReplicaId Replica, Membership Initial);
