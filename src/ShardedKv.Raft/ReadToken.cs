namespace ShardedKv.Raft;

/// <summary>
/// The caller's identifier for one read. The replica returns it with the outcome, and does not interpret it.
/// </summary>
internal readonly record struct ReadToken(long Value)
{
    public override string ToString() => $"read{Value}";
}
