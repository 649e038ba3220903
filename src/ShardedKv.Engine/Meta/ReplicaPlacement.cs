using ShardedKv.Raft;

namespace ShardedKv.Core.Configurations;

[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record ReplicaPlacement(ReplicaId Replica, NodeName Node, IncarnationId Incarnation)
{
    /// <summary>On its way out: the group goes on without it once those that came instead are members.</summary>
    public bool IsLeaving { get; init; }

    /// <summary>One of <see cref="Placement.Standbys"/>.</summary>
    internal bool IsStandby { get; init; }
}
