namespace ShardedKv.Raft;

/// <summary>Identifies a snapshot among those that one replica has created.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct SnapshotId(long Value)
{
    public override string ToString() => $"snapshot{Value}";
}
