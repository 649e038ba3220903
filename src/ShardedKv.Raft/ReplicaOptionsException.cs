namespace ShardedKv.Raft;

/// <summary>An option is out of its range; <see cref="ArgumentException.ParamName"/> names it.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class ReplicaOptionsException : ArgumentException
{
    public ReplicaOptionsException()
    {
    }

    public ReplicaOptionsException(string message)
        : base(message)
    {
    }

    public ReplicaOptionsException(string message, Exception inner)
        : base(message, inner)
    {
    }

    internal ReplicaOptionsException(string option, string message)
        : base($"{option} {message}", option)
    {
    }
}
