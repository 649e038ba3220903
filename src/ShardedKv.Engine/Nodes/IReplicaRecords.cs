using ShardedKv.Raft;

namespace ShardedKv.Engine.Nodes;

/// <summary>
/// Reads what a node's disk records about its replicas. Callers do not cache the answers, because a failed write may
/// have taken effect in part.
/// </summary>
internal interface IReplicaRecords
{
    /// <summary>The recorded replicas, sorted by group, with at most one for each group.</summary>
    IReadOnlyList<HostedReplica> Replicas { get; }

    /// <summary>
    /// Returns the highest ID among the group's replicas that this node has removed, or the default value if it has
    /// removed none.
    /// </summary>
    ReplicaId Tombstone(GroupId group);

    /// <summary>Returns whether the replica's removal has begun, in this run of the node or an earlier one.</summary>
    bool IsLeaving(HostedReplica hosted);

    /// <summary>Returns why the replica's store must no longer be used, or null if it is usable.</summary>
    string? WithdrawnFor(HostedReplica hosted);
}
