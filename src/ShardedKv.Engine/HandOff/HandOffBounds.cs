using ShardedKv.Core.Keys;
using ShardedKv.Engine.Sessions;

namespace ShardedKv.Engine.HandOff;

/// <summary>Defines the limits on what a hand-off sends, logs and keeps.</summary>
internal static class HandOffBounds
{
    /// <summary>The maximum encoded size of the rows in one command or answer. A single row may exceed it.</summary>
    /// <remarks>Each piece costs one request, one log entry and one fsync, whatever its size. The links split it into
    /// smaller fragments.</remarks>
    public const int ChunkBytesMax = 256 * 1024;

    /// <summary>The maximum size of a bulk piece, which is requested only while no client would have to wait behind it.
    /// A stand-alone node keeps arrays of this size on the large object heap, where they are never moved.</summary>
    internal const int BulkChunkBytesMax = ChunkBytesMax * 7 / 2;

    /// <summary>The maximum size of the rows that a group has requested and not yet applied, over all its copies, in
    /// addition to the three pieces that each copy may always have. This sustains 40 MB/s if the source and the
    /// followers are each 150 ms away.</summary>
    internal const int WindowBytesMax = 12 << 20;

    /// <summary>The same limit as a number of pieces, for one copy.</summary>
    internal const int WindowPiecesMax = WindowBytesMax / ChunkBytesMax;

    /// <summary>The size of the largest possible row, which is that of a session whose cached replies are at their
    /// limits. One value may exceed the limit for the replies' values.</summary>
    public const int RowBytesMax = SessionTable.ReplyValueBytesMax + StoreLimits.ValueBytesCeiling + RepliesBytesMax;

    /// <summary>The maximum payload bytes of the source's log that are scanned for one answer. At least one entry is
    /// always scanned.</summary>
    public const int LogBytesMax = 4 << 20;

    /// <summary>The maximum number of entries that a new round of changes scans. The scan takes longer with each entry,
    /// and competes with the source's clients for the processor.</summary>
    internal const int RoundEntriesMax = 2_048;

    /// <summary>The maximum number of generations of one shard that a group holds at a time, such as those that another
    /// group has yet to fetch or to release for deletion. At this limit the group accepts no configuration that adds a
    /// generation until one has been collected.</summary>
    public const int TenuresMax = 8;

    // The size of a session's replies without their values: as many replies as StoreLimits allows, each with its
    // sequence number, kind and revision.
    private const int RepliesBytesMax = (1 << 20) * 32;
}
