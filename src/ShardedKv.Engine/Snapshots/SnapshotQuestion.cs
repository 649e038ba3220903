using ShardedKv.Raft;

namespace ShardedKv.Engine.Snapshots;

/// <summary>A question that waits, and what of it is left to answer.</summary>
/// <param name="From">The replica that asks.</param>
/// <param name="Next">The first chunk that is left. Null: the manifest is asked for.</param>
/// <param name="Left">Chunks that are left.</param>
internal sealed record SnapshotQuestion<TOrigin>(TOrigin Origin, ReplicaId From, SnapshotId Id, int? Next, int Left)
{
    /// <summary>The replica that asks is on a read-only node.</summary>
    public bool IsOfReadOnly { get; init; }
}
