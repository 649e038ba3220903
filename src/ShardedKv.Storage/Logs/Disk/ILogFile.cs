namespace ShardedKv.Storage.Logs.Disk;

/// <summary>
/// One open file of the log. Only one thread writes to it, and other threads may concurrently read the parts that are
/// not being written.
/// </summary>
internal interface ILogFile : IDisposable
{
    long Length { get; }

    /// <summary>Reads until the span is full or the file ends.</summary>
    /// <returns>The number of bytes read.</returns>
    int Read(long offset, Span<byte> into);

    /// <summary>Writes the bytes at an offset. If it throws, any part of them may have been written.</summary>
    void Write(long offset, ReadOnlySpan<byte> bytes);

    /// <summary>A hint that small writes will follow from this offset on, where the file has only zeros.</summary>
    void PrepareAppends(long offset)
    {
    }

    /// <summary>Truncates the file, or extends it with zeros and reserves disk space for them.</summary>
    void SetLength(long bytes);

    /// <summary>Flushes the file, so that its contents and length survive a power failure.</summary>
    void Sync();
}
