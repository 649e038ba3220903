using ShardedKv.Raft;

namespace ShardedKv.Core.Controller;

/// <summary>A leadership to be handed over, by transfer.</summary>
/// <param name="To">A voter of the group.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record LeaderMove(GroupId Group, ReplicaId To);
