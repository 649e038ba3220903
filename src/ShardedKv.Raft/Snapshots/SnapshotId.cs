namespace ShardedKv.Raft.Snapshots;

/// <summary>Identifies a snapshot among those that one replica has created.</summary>
internal readonly record struct SnapshotId(long Value)
{
    public override string ToString() => $"snapshot{Value}";
}
