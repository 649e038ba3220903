namespace ShardedKv.Raft;

/// <summary>An invariant is broken. Never caught to go on: whoever holds the replica stops it.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class InvariantException : Exception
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
