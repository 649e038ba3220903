namespace ShardedKv.Engine.Store;

/// <summary>A snapshot that can serve a client's listing more cheaply than a general scan. The static methods work with
/// any snapshot.</summary>
internal interface IListsRows
{
    /// <summary>A row that is longer than a listing's limit may be truncated to this length instead of to the
    /// limit.</summary>
    const int HeadBytes = 32;

    /// <summary>Scans a range of any snapshot. Long rows are truncated; see <see cref="MayBeCut"/>.</summary>
    /// <param name="rowsExpected">How many rows the caller will probably take. It may take more.</param>
    static IEnumerable<KeyValuePair<ReadOnlyMemory<byte>, ReadOnlyMemory<byte>>> List(
        IStoreSnapshot snapshot, StoreRange range, bool descending, int valueBytesMax, int rowsExpected) =>
        snapshot is IListsRows lists
            ? lists.List(range, descending, valueBytesMax, rowsExpected)
            : snapshot.Scan(range.First, range.End, descending, valueBytesMax);

    /// <summary>Whether a listed row may have been truncated, so that it must be read by its key to get all of
    /// it.</summary>
    static bool MayBeCut(ReadOnlyMemory<byte> row, int valueBytesMax) =>
        row.Length >= valueBytesMax || row.Length == HeadBytes;

    /// <summary>Reads a row of any snapshot, with the hint that clients are likely to read it again soon.</summary>
    static bool TryGetPopular(IStoreSnapshot snapshot, ReadOnlySpan<byte> key, out ReadOnlyMemory<byte> row) =>
        snapshot is IListsRows lists ? lists.TryGetPopular(key, out row) : snapshot.TryGet(key, out row);

    /// <summary>Lists keys of any snapshot, with the hint that clients are likely to list them again soon.</summary>
    static KeyCursor Keys(IStoreSnapshot snapshot, KeyListing listing) =>
        snapshot is IListsRows lists ? lists.Keys(listing) : KeyCursor.OfRows(snapshot, listing);

    /// <inheritdoc cref="Keys(IStoreSnapshot, KeyListing)"/>
    KeyCursor Keys(KeyListing listing);

    /// <inheritdoc cref="TryGetPopular(IStoreSnapshot, ReadOnlySpan{byte}, out ReadOnlyMemory{byte})"/>
    bool TryGetPopular(ReadOnlySpan<byte> key, out ReadOnlyMemory<byte> row);

    /// <inheritdoc cref="List(IStoreSnapshot, StoreRange, bool, int, int)"/>
    IEnumerable<KeyValuePair<ReadOnlyMemory<byte>, ReadOnlyMemory<byte>>> List(
        StoreRange range, bool descending, int valueBytesMax, int rowsExpected);
}
