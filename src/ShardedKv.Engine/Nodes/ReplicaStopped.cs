using ShardedKv.Engine.Drivers;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Nodes;

/// <summary>Reports that a replica has stopped running, and why.</summary>
internal sealed record ReplicaStopped(GroupId Group, ReplicaId Replica, StopCause End, string Reason)
{
    /// <summary>True if the cause was an exception that is neither a known failure nor a broken invariant.</summary>
    public bool IsUnexpected { get; init; }
}
