using ShardedKv.Raft;

namespace ShardedKv.Core.Controller;

/// <summary>Describes the transfer of a group's leadership to another replica.</summary>
/// <param name="To">The new leader, which must be a voter of the group.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record LeaderMove(GroupId Group, ReplicaId To);
