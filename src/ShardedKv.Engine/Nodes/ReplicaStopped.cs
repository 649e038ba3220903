using ShardedKv.Core.Life;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Nodes;

/// <summary>A replica's life has ended, and why.</summary>
internal sealed record ReplicaStopped(GroupId Group, ReplicaId Replica, LifeEnd End, string Reason)
{
    /// <summary>It ended with an exception that is neither a known failure nor a broken invariant.</summary>
    public bool IsUnexpected { get; init; }
}
