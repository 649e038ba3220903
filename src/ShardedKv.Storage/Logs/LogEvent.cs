namespace ShardedKv.Storage;

/// <summary>One event. The log stores head, body and tail as one text of bytes and gives it back so; they are apart here only so that nobody has to
/// copy them together.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct LogEvent(long SequenceNumber, ReadOnlyMemory<byte> Head, ReadOnlyMemory<byte> Body)
{
    /// <summary>What follows the body; often nothing.</summary>
    public ReadOnlyMemory<byte> Tail { get; init; }

    internal long Length => (long)Head.Length + Body.Length + Tail.Length;
}
