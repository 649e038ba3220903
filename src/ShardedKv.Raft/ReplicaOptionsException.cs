namespace ShardedKv.Raft;

/// <summary>
/// Reports an option that is out of range. <see cref="ArgumentException.ParamName"/> names the option.
/// </summary>
internal sealed class ReplicaOptionsException : ArgumentException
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
