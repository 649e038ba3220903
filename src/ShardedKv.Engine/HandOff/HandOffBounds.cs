using ShardedKv.Core.Keys;
using ShardedKv.Engine.Sessions;

namespace ShardedKv.Core.HandOff;

/// <summary>Bounds of what a hand-off sends, logs and keeps.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class HandOffBounds
{
    /// <summary>Rows in one command or answer, as they are encoded; a single row may be longer.</summary>
    /// <remarks>Question, entry and sync cost the same whatever its size. The links cut it into smaller fragments.</remarks>
    public const int ChunkBytesMax = 256 * 1024;

    /// <summary>The same for a piece that is asked for while no client is there to wait behind it. It stays below the
    /// size from which a stand-alone node's arrays are collected as large ones.</summary>
    internal const int BulkChunkBytesMax = ChunkBytesMax * 7 / 2;

    /// <summary>Rows that a group has asked for and not yet applied, over all its copies, beyond the three pieces that
    /// each may always have. That fills 40 MB/s if the source and the followers are each 150 ms away.</summary>
    internal const int WindowBytesMax = 12 << 20;

    /// <summary>The same in pieces, for one copy.</summary>
    internal const int WindowPiecesMax = WindowBytesMax / ChunkBytesMax;

    /// <summary>The longest row that there is: a session whose kept replies are at their bounds. One value may go beyond theirs.</summary>
    public const int RowBytesMax = SessionTable.ReplyValueBytesMax + StoreLimits.ValueBytesCeiling + RepliesBytesMax;

    /// <summary>Payload bytes of the source's log that one answer looks through; one entry always.</summary>
    public const int LogBytesMax = 4 << 20;

    /// <summary>Entries that a new round of changes looks through. The time that this takes grows with their number,
    /// and the source's clients share the processor with it.</summary>
    internal const int RoundEntriesMax = 2_048;

    /// <summary>Generations of one shard that a group has at a time: those whose data somebody still has to fetch or to be told to delete. With so many it takes no
    /// configuration that adds one until one is collected.</summary>
    public const int TenuresMax = 8;

    // Of a session's replies beside their values: as many as there may be by StoreLimits, each with its sequence, kind and revision.
    private const int RepliesBytesMax = (1 << 20) * 32;
}
