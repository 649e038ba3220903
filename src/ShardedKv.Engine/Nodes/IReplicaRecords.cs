using ShardedKv.Raft;
using ShardedKv.Storage;

namespace ShardedKv.Engine.Nodes;

/// <summary>What a node's disk says of its replicas. Asked each time, since a write that the disk refused may have been done in part.</summary>
internal interface IReplicaRecords
{
    /// <summary>In the order of the groups, at most one of each.</summary>
    IReadOnlyList<HostedReplica> Replicas { get; }

    /// <summary>The highest number of the group's replicas that were removed here; default when none was.</summary>
    ReplicaId Tombstone(GroupId group);

    /// <summary>The replica has begun to be removed, here or before the node's last start.</summary>
    bool IsLeaving(HostedReplica hosted);

    /// <summary>Why the replica's store must not be used any more; null: it may be.</summary>
    string? WithdrawnFor(HostedReplica hosted);
}
