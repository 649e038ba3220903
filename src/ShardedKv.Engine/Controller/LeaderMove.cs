using ShardedKv.Raft;

namespace ShardedKv.Engine.Controller;

/// <summary>Describes the transfer of a group's leadership to another replica.</summary>
/// <param name="To">The new leader, which must be a voter of the group.</param>
internal sealed record LeaderMove(GroupId Group, ReplicaId To);
