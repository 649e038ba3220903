using System.Runtime.InteropServices;
using ShardedKv.Engine.Store;
using ShardedKv.Storage.Files;
using ShardedKv.Storage.Memory;
using ShardedKv.Storage.RocksDb;

namespace ShardedKv.Storage.Stores;

/// <summary>A RocksDB snapshot as of one flush. It may be held for any time; compactions keep the rows that it sees.
/// </summary>
/// <param name="failed">Told of every failed read.</param>
/// <param name="empty">What is known of the database in this state.</param>
/// <param name="skipped">Told how many deletions each page has stepped over.</param>
#pragma warning disable CA1001 // The last user ends it.
internal sealed class RocksView(
    RocksDatabase database, RocksState state, Action<StoreException> failed, EmptyRanges empty, KnownGaps gaps,
    Action<long> skipped)
    : BaseView(StoreEngine.RocksDb, state.Applied, KeyRanges.None)
#pragma warning restore CA1001
{
    private const int SampleRows = 4096;

    // Fewer keys are looked up faster one by one.
    private const int KeysTogetherMin = 3;

    /// <summary>The block of a row that is cached anyway would only push out others. But the files' indexes and filters
    /// get into the cache in the same way, so one such read in this many keeps its blocks.</summary>
    private const int RowsPerCachedBlock = 16;

    private readonly RocksReader reader = new(database);

    public override ShardTotals Sizes => state.Sizes;

    /// <summary>Snapshots are taken for a read, and last about as long.</summary>
    public override bool IsRead => Users > 1;

    public override byte[]? Get(ReadOnlySpan<byte> key) => Get(key, fillsCache: true);

    public override byte[]? GetToCache(ReadOnlySpan<byte> key) =>
        Get(key, fillsCache: Random.Shared.Next(RowsPerCachedBlock) == 0);

    public override bool TryGetCached(ReadOnlySpan<byte> key, int bytesMax, out byte[]? row)
    {
        row = null;
        if (!TryEnter(isLong: false))
        {
            return false;
        }

        try
        {
            return reader.TryGetCached(key, bytesMax, out row);
        }
        catch (StoreException)
        {
            // The ordinary read that follows meets the same failure, and reports it.
            return false;
        }
        finally
        {
            Leave();
        }
    }

    public override void GetEach(List<byte[]> keys, RowFound found)
    {
        try
        {
            gaps.Sift(keys, reader.FirstFrom);
            if (keys.Count >= KeysTogetherMin)
            {
                reader.GetEach(CollectionsMarshal.AsSpan(keys), found);
                return;
            }
        }
        catch (StoreException failure) when (failure.Failure != StoreFailure.SnapshotExpired)
        {
            failed(failure);
            throw;
        }

        base.GetEach(keys, found);
    }

    public override bool ReadPage(
        ReadOnlySpan<byte> first, bool excludesFirst, ReadOnlySpan<byte> end, int rowsMax,
        List<KeyValuePair<byte[], byte[]>> rows, int valueBytesMax) =>
        Read(excludesFirst ? [.. first, 0] : first, end, descending: false, rowsMax, rows, valueBytesMax);

    public override bool ReadPageBelow(
        ReadOnlySpan<byte> first, ReadOnlySpan<byte> end, int rowsMax, List<KeyValuePair<byte[], byte[]>> rows,
        int valueBytesMax) => Read(first, end, descending: true, rowsMax, rows, valueBytesMax);

    /// <summary>Counts the first rows, and takes the rest to be like them for each byte that it has in the files.
    /// </summary>
    public override RangeSize SampledSize(ReadOnlySpan<byte> first, ReadOnlySpan<byte> end)
    {
        var (sample, next) = Count(first, end, SampleRows);
        if (next is null)
        {
            return sample;
        }

        var from = RocksRows.Key(KeySpace.Rows, first);
        var factor = (double)database.StoredBytes(from, RocksRows.Key(KeySpace.Rows, end))
            / Math.Max(1, database.StoredBytes(from, RocksRows.Key(KeySpace.Rows, next)));
        return factor > 1 ? new RangeSize((long)(sample.Rows * factor), (long)(sample.Bytes * factor)) : sample;
    }

    public override (RangeSize Size, byte[]? Next) Count(ReadOnlySpan<byte> first, ReadOnlySpan<byte> end, int rowsMax)
    {
        try
        {
            return reader.Count(first, end, rowsMax);
        }
        catch (StoreException failure) when (failure.Failure != StoreFailure.SnapshotExpired)
        {
            failed(failure);
            throw;
        }
    }

    /// <inheritdoc cref="RocksReader.Visit(byte[], byte[], RowSeen)"/>
    public bool Visit(byte[] first, byte[] end, RowSeen seen)
    {
        try
        {
            return reader.Visit(first, end, seen);
        }
        catch (StoreException failure) when (failure.Failure != StoreFailure.SnapshotExpired)
        {
            failed(failure);
            throw;
        }
    }

    protected override void End() => reader.Dispose();

    private byte[]? Get(ReadOnlySpan<byte> key, bool fillsCache)
    {
        try
        {
            return reader.Get(key, fillsCache);
        }
        catch (StoreException failure) when (failure.Failure != StoreFailure.SnapshotExpired)
        {
            failed(failure);
            throw;
        }
    }

    private bool Read(
        ReadOnlySpan<byte> first, ReadOnlySpan<byte> end, bool descending, int rowsMax,
        List<KeyValuePair<byte[], byte[]>> rows, int valueBytesMax)
    {
        try
        {
            using var watch = new DeletionWatch(empty, [.. descending ? end : first], descending, rowsMax);
            var hasMore = reader.ReadPage(first, end, descending, rowsMax, rows, valueBytesMax, watch);
            skipped(watch.Skipped);
            return hasMore;
        }
        catch (StoreException failure) when (failure.Failure != StoreFailure.SnapshotExpired)
        {
            failed(failure);
            throw;
        }
    }
}
