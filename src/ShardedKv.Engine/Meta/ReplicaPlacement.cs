using ShardedKv.Core.Configurations;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Meta;

/// <summary>Assigns a replica to a node, and to the data directory (incarnation) that the node had at that
/// time.</summary>
internal sealed record ReplicaPlacement(ReplicaId Replica, NodeName Node, DirectoryId Incarnation)
{
    /// <summary>Whether the replica is being removed. The group drops it from its membership once any replacements are
    /// members.</summary>
    public bool IsLeaving { get; init; }

    /// <summary>Whether the replica is one of <see cref="Placement.Standbys"/>.</summary>
    internal bool IsStandby { get; init; }
}
