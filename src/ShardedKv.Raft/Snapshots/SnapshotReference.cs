namespace ShardedKv.Raft;

/// <summary>Says which snapshot, and what is in it. The data travels beside the core.</summary>
/// <param name="Source">The replica that holds it.</param>
/// <param name="Position">The last entry in it.</param>
/// <param name="Membership">In force at <paramref name="Position"/>.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record SnapshotReference(ReplicaId Source, SnapshotId Id, LogPosition Position, Membership Membership)
{
    public override string ToString() => $"{Id} of {Source} at {Position}";
}
