using ShardedKv.Raft;
using ShardedKv.Raft.Snapshots;

namespace ShardedKv.Engine.Snapshots;

/// <summary>A queued request for a snapshot's manifest or chunks, with the part that is still unanswered.</summary>
/// <param name="From">The requesting replica.</param>
/// <param name="Next">The next chunk to send, or null if the request is for the manifest.</param>
/// <param name="Left">The number of chunks that remain to be sent.</param>
internal sealed record SnapshotQuestion<TOrigin>(TOrigin Origin, ReplicaId From, SnapshotId Id, int? Next, int Left)
{
    /// <summary>Whether the requesting replica is on a read-only node.</summary>
    public bool IsOfReadOnly { get; init; }
}
