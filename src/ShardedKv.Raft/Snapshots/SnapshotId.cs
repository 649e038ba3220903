namespace ShardedKv.Raft;

/// <summary>The sender's name for one snapshot; unique among those of one replica.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct SnapshotId(long Value)
{
    public override string ToString() => $"snapshot{Value}";
}
