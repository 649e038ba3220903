namespace ShardedKv.Engine.Entities;

/// <summary>How much some pointers take of an outbox row. A row is limited so that the journal's index can always take
/// it in one transaction.</summary>
/// <remarks>The limits decide where a replica ends a row, so they are part of what a log entry means.</remarks>
/// <param name="IndexEntries">A pointer has one for all events, and one for each of its tags.</param>
internal readonly record struct OutboxLoad(int IndexEntries, long IndexBytes, int Bytes)
{
    public const int IndexEntriesMax = 500;

    private const int IndexBytesMax = 256 << 10;
    private const int BytesMax = 30 << 10;

    /// <summary>A pointer without its persistence ID and tags, and the key of a page without its tag.</summary>
    private const int EntryBytes = 160;

    /// <summary>The tags and lengths around a pointer and its ID, the mark of a new ID, and the row's stamp.</summary>
    private const int FramingBytes = 18;

    /// <summary>The share of a row, which is above 1 if it does not fit.</summary>
    public double Share => Math.Max(
        (double)IndexEntries / IndexEntriesMax, Math.Max((double)IndexBytes / IndexBytesMax, (double)Bytes / BytesMax));

    public bool Fits => IndexEntries <= IndexEntriesMax && IndexBytes <= IndexBytesMax && Bytes <= BytesMax;

    public static OutboxLoad operator +(OutboxLoad left, OutboxLoad right) =>
        new(left.IndexEntries + right.IndexEntries, left.IndexBytes + right.IndexBytes, left.Bytes + right.Bytes);

    /// <param name="pointerBytes">The size of the pointer without its ID.</param>
    public static OutboxLoad Of(int idBytes, int pointerBytes, int tags)
    {
        var bytes = FramingBytes + idBytes + pointerBytes;
        return new(1 + tags, ((1L + tags) * (EntryBytes + idBytes)) + bytes, bytes);
    }
}
