namespace ShardedKv.Storage.Logs;

/// <summary>
/// One event to store. The log concatenates its head, body and tail, and returns them as one span. They are separate
/// here only to save the caller a copy.
/// </summary>
internal readonly record struct LogEvent(long SequenceNumber, ReadOnlyMemory<byte> Head, ReadOnlyMemory<byte> Body)
{
    /// <summary>The bytes that follow the body. It is often empty.</summary>
    public ReadOnlyMemory<byte> Tail { get; init; }

    internal long Length => (long)Head.Length + Body.Length + Tail.Length;
}
