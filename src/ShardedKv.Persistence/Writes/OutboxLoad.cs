using ShardedKv.Persistence.Formats;

namespace ShardedKv.Persistence.Writes;

/// <summary>Limits an outbox row, so that the index can always take it in one transaction.</summary>
internal static class OutboxLoad
{
    public const int IndexEntriesMax = 500;
    public const int IndexBytesMax = 256 << 10;

    private const int RowBytesMax = 30 << 10;

    /// <summary>A pointer without its persistence ID and tags, and the key of a page without its tag.</summary>
    private const int EntryBytes = 160;

    /// <returns>The share of an outbox row that the pointer takes.</returns>
    public static double Of(RowPointer pointer)
    {
        var (entries, size) = (1.0 + pointer.Tags.Count, (double)pointer.CalculateSize());
        var indexBytes = (entries * (EntryBytes + (3 * pointer.PersistenceId.Length))) + size;
        return Math.Max(entries / IndexEntriesMax, Math.Max(indexBytes / IndexBytesMax, size / RowBytesMax));
    }
}
