namespace ShardedKv.Raft;

/// <summary>The caller's name for one read; the replica only gives it back.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct ReadToken(long Value)
{
    public override string ToString() => $"read{Value}";
}
