using ShardedKv.Core.Store;

namespace ShardedKv.Engine.Store;

/// <summary>A snapshot that reads less for a client's listing than for other scans.</summary>
internal interface IListsRows
{
    /// <summary>A row that is longer than a listing wants may be cut to this length instead.</summary>
    const int HeadBytes = 32;

    /// <summary>Scans a range of any snapshot. Long rows are cut; see <see cref="MayBeCut"/>.</summary>
    /// <param name="rowsExpected">How many rows the caller will probably take. It may take more.</param>
    static IEnumerable<KeyValuePair<ReadOnlyMemory<byte>, ReadOnlyMemory<byte>>> List(
        IStoreSnapshot snapshot, StoreRange range, bool descending, int valueBytesMax, int rowsExpected) =>
        snapshot is IListsRows lists
            ? lists.List(range, descending, valueBytesMax, rowsExpected)
            : snapshot.Scan(range.First, range.End, descending, valueBytesMax);

    /// <summary>Whether a listed row has to be looked up by its key to get all of it.</summary>
    static bool MayBeCut(ReadOnlyMemory<byte> row, int valueBytesMax) =>
        row.Length >= valueBytesMax || row.Length == HeadBytes;

    /// <summary>Reads a row of any snapshot that clients may well read again soon.</summary>
    static bool TryGetPopular(IStoreSnapshot snapshot, ReadOnlySpan<byte> key, out ReadOnlyMemory<byte> row) =>
        snapshot is IListsRows lists ? lists.TryGetPopular(key, out row) : snapshot.TryGet(key, out row);

    /// <inheritdoc cref="TryGetPopular(IStoreSnapshot, ReadOnlySpan{byte}, out ReadOnlyMemory{byte})"/>
    bool TryGetPopular(ReadOnlySpan<byte> key, out ReadOnlyMemory<byte> row);

    /// <inheritdoc cref="List(IStoreSnapshot, StoreRange, bool, int, int)"/>
    IEnumerable<KeyValuePair<ReadOnlyMemory<byte>, ReadOnlyMemory<byte>>> List(
        StoreRange range, bool descending, int valueBytesMax, int rowsExpected);
}
