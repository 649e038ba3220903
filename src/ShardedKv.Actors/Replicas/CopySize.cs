using ShardedKv.Engine.Store;
using ShardedKv.Storage.Files;
using ShardedKv.Storage.Stores;

namespace ShardedKv.Actors.Replicas;

/// <summary>Estimates the size of a snapshot or an export, without reading values.</summary>
internal static class CopySize
{
    /// <summary>Up to this many rows are counted exactly, because the store's sampled estimate is poor for a few large
    /// rows.</summary>
    private const int CountedRowsMax = 50_000;

    private const int StepRowsMax = 4_096;
    private const int RowOverheadBytes = 8;

    /// <exception cref="StoreException">The store cannot be read.</exception>
    public static long OfStore(HeldStore held) => held.Generation.Store.Sizes() is { } sizes
        ? sizes.Bytes + (sizes.Rows * RowOverheadBytes)
        : Of(held.Generation.Store, [0x00], [0xFF]);

    /// <exception cref="StoreException">The store cannot be read.</exception>
    public static long OfPrefix(HeldStore held, byte[] prefix) => held.Generation.Store.Sizes()?.Of(prefix) is { } size
        ? size.Bytes + (size.Rows * RowOverheadBytes)
        : Of(held.Generation.Store, prefix, StoreKeys.EndOf(prefix));

    private static long Of(ReplicaStore store, byte[] first, byte[] end)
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
