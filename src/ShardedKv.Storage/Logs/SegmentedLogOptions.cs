using ShardedKv.Storage.Logs.Format;

namespace ShardedKv.Storage.Logs;

/// <summary>
/// Sets the limits of a <see cref="SegmentedLog"/>. The log keeps at most <see cref="ReadersMax"/> + 9 files open.
/// </summary>
internal sealed record SegmentedLogOptions
{
    /// <summary>The smallest allowed <see cref="SegmentBytes"/>.</summary>
    public const long SegmentBytesMin = 16 * 1024;

    /// <summary>The largest allowed <see cref="SegmentBytes"/>. Recovery reads a whole segment into memory.</summary>
    public const long SegmentBytesMax = 1L << 30;

    private const long FirstSegmentBytesMax = 1024 * 1024;

    /// <summary>
    /// The size at which a segment file is preallocated. The file is truncated to its contents when the next segment
    /// begins.
    /// </summary>
    public long SegmentBytes { get; init; } = 64 * 1024 * 1024;

    /// <summary>
    /// The maximum size of a <see cref="LogWrite"/>, including a 24-byte header for each event and for the persistence
    /// id. Larger writes are refused. It must fit into a segment with an eighth to spare.
    /// </summary>
    public int WriteBytesMax { get; init; } = 48 * 1024 * 1024;

    /// <summary>
    /// The target maximum size of a batch, which is written and synced as a unit. A single large write may exceed it.
    /// </summary>
    public int BatchBytesMax { get; init; } = 8 * 1024 * 1024;

    /// <summary>The maximum number of calls that wait for the writer thread. Further calls are refused.</summary>
    public int QueueMax { get; init; } = 10_000;

    /// <summary>
    /// The number of queued bytes at which further calls are refused. The call that crosses the limit is still
    /// accepted.
    /// </summary>
    public long QueueBytesMax { get; init; } = 256 * 1024 * 1024;

    /// <summary>
    /// The maximum number of concurrent replays, each of which keeps one file open. Further replays wait.
    /// </summary>
    public int ReadersMax { get; init; } = 8;

    /// <summary>
    /// The bytes of live events that one cleaning step copies. If more was written since the previous step, the step
    /// copies that much instead.
    /// </summary>
    public int CopyBytesMax { get; init; } = 1024 * 1024;

    /// <summary>
    /// The bytes at the end of a segment that appends may not use, so that deletions can still be written, and free
    /// segments, on a full disk.
    /// </summary>
    internal int DeletionReserve => (int)Math.Min(4096, SegmentBytes / 16);

    /// <summary>The size of new segments while the disk is nearly full.</summary>
    internal long SmallSegmentBytes => Math.Max(SegmentBytesMin, SegmentBytes / 16);

    /// <summary>The size of a segment by its number. A new log begins with 1 MiB, so that an empty store is small, and
    /// each further segment is four times as large, up to <see cref="SegmentBytes"/>.</summary>
    internal long BytesOfSegment(long number) =>
        Math.Min(SegmentBytes, FirstSegmentBytesMax << (int)(2 * Math.Min(number - 1, 5)));

    /// <exception cref="ArgumentOutOfRangeException">An option is out of range. The exception names it.</exception>
    internal void Check()
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(SegmentBytes, SegmentBytesMin);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(SegmentBytes, SegmentBytesMax);
        ArgumentOutOfRangeException.ThrowIfLessThan(WriteBytesMax, 1024);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(
            WriteBytesMax, WriteBytesLimit(SegmentBytes), nameof(WriteBytesMax));
        ArgumentOutOfRangeException.ThrowIfLessThan(BatchBytesMax, 1024);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(BatchBytesMax, 256 * 1024 * 1024);
        ArgumentOutOfRangeException.ThrowIfLessThan(QueueMax, 1);
        ArgumentOutOfRangeException.ThrowIfLessThan(QueueBytesMax, 1);
        ArgumentOutOfRangeException.ThrowIfLessThan(ReadersMax, 1);
        ArgumentOutOfRangeException.ThrowIfLessThan(CopyBytesMax, 1);
    }

    /// <summary>The largest <see cref="WriteBytesMax"/> that a segment size allows.</summary>
    public static long WriteBytesLimit(long segmentBytes) =>
        segmentBytes - (segmentBytes / 8) - SegmentHeader.Bytes - BatchFrame.Overhead;
}
