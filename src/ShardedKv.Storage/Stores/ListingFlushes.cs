namespace ShardedKv.Storage.Stores;

/// <summary>Asks for a flush when listings step over many deletions in a store's memtables. Below the memtables,
/// SQLite has no deletions, and <see cref="RocksDb.EmptyRanges"/> passes those of RocksDB. Thread-safe.</summary>
/// <param name="flush">Returns at once, and is harmless after the store has closed.</param>
internal sealed class ListingFlushes(OrderedStoreOptions options, Action flush)
{
    /// <summary>The listings of one snapshot may step over fewer without a flush.</summary>
    public const int DeletionsMin = 512;

    private long nextAt = long.MinValue;

    /// <param name="total">The count of the listing's snapshot, to which <paramref name="deletions"/> is added.</param>
    public void Skipped(int deletions, ref long total)
    {
        options.SkippedDeletions?.Invoke(deletions);
        if (Interlocked.Add(ref total, deletions) < DeletionsMin)
        {
            return;
        }

        var (now, due) = (Environment.TickCount64, Volatile.Read(ref nextAt));
        var next = now + (long)options.ListingFlushPause.TotalMilliseconds;
        if (now >= due && Interlocked.CompareExchange(ref nextAt, next, due) == due)
        {
            flush();
        }
    }
}
