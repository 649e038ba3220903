namespace ShardedKv.Raft;

/// <summary>
/// Reports a broken invariant. Whoever catches it must stop the replica instead of continuing to use it.
/// </summary>
internal sealed class InvariantException : Exception
{
    public InvariantException()
        : this("unnamed")
    {
    }

    public InvariantException(string reason)
        : base($"Broken invariant: {reason}")
    {
    }

    public InvariantException(string reason, Exception inner)
        : base($"Broken invariant: {reason}", inner)
    {
    }
}
