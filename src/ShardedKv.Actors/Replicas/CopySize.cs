using ShardedKv.Core.Store;
using ShardedKv.Storage;

namespace ShardedKv.Actors.Replicas;

/// <summary>Estimates the size of a snapshot or an export from the durable rows, without reading values.</summary>
internal static class CopySize
{
    /// <summary>So many rows are counted, because the store's sample says little about a few large ones.</summary>
    private const int CountedRowsMax = 50_000;

    private const int StepRowsMax = 4_096;
    private const int RowOverheadBytes = 8;

    /// <exception cref="StoreException">The store cannot be read.</exception>
    public static long OfStore(HeldStore held) => Of(held.Generation.Store, [0x00], [0xFF]);

    /// <exception cref="StoreException">The store cannot be read.</exception>
    public static long OfPrefix(HeldStore held, byte[] prefix) =>
        Of(held.Generation.Store, prefix, StoreKeys.EndOf(prefix));

    private static long Of(SqliteOrderedStore store, byte[] first, byte[] end)
    {
        var (rows, bytes) = (0L, 0L);
        for (var next = first; next is not null;)
        {
            (var part, next) = rows < CountedRowsMax
                ? store.Count(next, end, StepRowsMax)
                : (store.ApproximateSize(next, end), null);
            rows += part.Rows;
            bytes += part.Bytes;
        }

        return bytes + (rows * RowOverheadBytes);
    }
}
