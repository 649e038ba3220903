using ShardedKv.Raft.Memberships;

namespace ShardedKv.Raft.Snapshots;

/// <summary>
/// Identifies a snapshot and describes what it covers. The caller transfers the snapshot's data outside of Raft's
/// messages.
/// </summary>
/// <param name="Source">The replica that holds the snapshot.</param>
/// <param name="Position">The last entry that the snapshot includes.</param>
/// <param name="Membership">The membership in force at <paramref name="Position"/>.</param>
internal sealed record SnapshotReference(ReplicaId Source, SnapshotId Id, LogPosition Position, Membership Membership)
{
    public override string ToString() => $"{Id} of {Source} at {Position}";
}
