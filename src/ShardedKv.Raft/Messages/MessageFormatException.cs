namespace ShardedKv.Raft.Messages;

/// <summary>
/// Reports bytes that are not a message in a format that this build can read. The receiver should drop them and report
/// the problem.
/// </summary>
internal sealed class MessageFormatException : Exception
{
    public MessageFormatException()
    {
    }

    public MessageFormatException(string message)
        : base(message)
    {
    }

    public MessageFormatException(string message, Exception inner)
        : base(message, inner)
    {
    }
}
