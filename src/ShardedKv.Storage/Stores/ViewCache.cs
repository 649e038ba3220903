using ShardedKv.Engine.Store;
using ShardedKv.Storage.Memory;

namespace ShardedKv.Storage.Stores;

/// <summary>What the node's caches have of one durable state of a store. Thread-safe.</summary>
/// <remarks>A cached row or block of keys is valid from the state that it was read from, up to the newest. A flush
/// keeps that true: it ends the additions from the state before it, and then replaces whatever its table has changed.
/// So the caches stay warm while a store is written.</remarks>
internal sealed class ViewCache
{
    /// <summary>With more, the store begins again with no cached rows.</summary>
    private const int DeletedRangesMax = 1_024;

    private static long lastOwner;

    private readonly RowCache rows;
    private readonly KeyBlocks blocks;
    private readonly CachedView view;

    /// <summary>The rows of a range cannot be found to remove them. So in these ranges, those that were cached before
    /// <see cref="deletedAt"/> do not count.</summary>
    private readonly KeyRanges deleted;

    private readonly long deletedAt;

    public ViewCache(StoreMemory memory)
        : this(memory.Rows, new(memory.Keys), new(NewOwner(), 0), KeyRanges.None, 0)
    {
    }

    private ViewCache(RowCache rows, KeyBlocks blocks, CachedView view, KeyRanges deleted, long deletedAt) =>
        (this.rows, this.blocks, this.view, this.deleted, this.deletedAt) = (rows, blocks, view, deleted, deletedAt);

    /// <param name="hash"><see cref="KeyHash.Of"/> of the key.</param>
    /// <returns>A copy of the row; null if it is not cached.</returns>
    public byte[]? RowOf(ReadOnlySpan<byte> key, int hash)
    {
        if (rows.Find(view.Owner, key, hash) is not { } found || found.Since > view.Number
            || (found.Since < deletedAt && deleted.Containing(key) is not null))
        {
            return null;
        }

        if (found.IsOld)
        {
            Offer(key, hash, found.Row);
        }

        return found.Row;
    }

    /// <summary>Keeps a row that was read from this state.</summary>
    public void Offer(ReadOnlySpan<byte> key, int hash, ReadOnlySpan<byte> row) => rows.Add(view, key, hash, row);

    /// <summary>Returns the durable keys at the beginning of a range, or at its end. They may reach beyond it.
    /// </summary>
    /// <param name="all">The keys of a prefix, which is its first key. It includes <paramref name="wanted"/>.</param>
    /// <param name="keysExpected">So many keys are read if they are not cached.</param>
    public SortedKeys KeysOf(BaseView disk, StoreRange all, StoreRange wanted, bool descending, int keysExpected)
    {
        var (start, gap) = (descending ? wanted.End : wanted.First, all);
        var cached = blocks.Find(start, descending, ref gap);
        if (cached?.Since <= view.Number)
        {
            return cached;
        }

        var isKept = cached is null && !view.IsOutdated && blocks.Cache.WantsBlock();
        var (range, count) = isKept ? (gap, Math.Max(keysExpected, KeyBlocks.KeysPerSide)) : (wanted, keysExpected);
        List<KeyValuePair<byte[], byte[]>> below = [], above = [];
        var (first, end) = range;
        if (!start.AsSpan().SequenceEqual(first)
            && disk.ReadPageBelow(first, start, descending ? count : KeyBlocks.KeysPerSide, below, valueBytesMax: 0))
        {
            first = below[^1].Key;
        }

        if (!start.AsSpan().SequenceEqual(end)
            && disk.ReadPage(start, false, end, descending ? KeyBlocks.KeysPerSide : count, above, valueBytesMax: 0))
        {
            end = [.. above[^1].Key, 0];
        }

        below.Reverse();
        below.AddRange(above);
        var prefixBytes = all.First.Length;
        var read = new SortedKeys(
            new(first, end), prefixBytes, below.ConvertAll(row => (ReadOnlyMemory<byte>)row.Key.AsMemory(prefixBytes)),
            view.Number);
        if (isKept)
        {
            blocks.Add(view, read);
        }

        return read;
    }

    /// <summary>Returns the cache of the state that a flush has made. Nobody may read that state yet.</summary>
    public ViewCache After(Memtable table)
    {
        rows.Outdate(view);
        var next = new CachedView(view.Owner, view.Number + 1);
        blocks.Apply(table, next.Number);
        var allDeleted = deleted.With(table.DeletedRangesAt(long.MaxValue));
        if (allDeleted.All.Count > DeletedRangesMax)
        {
            return new(rows, blocks, new(NewOwner(), next.Number), KeyRanges.None, 0);
        }

        // A table with a deleted range may also have older writes in that range.
        foreach (var (entry, hash) in table.Hashed())
        {
            if (rows.MayHave(hash) && rows.Remove(view.Owner, entry.Key, hash)
                && table.Find(entry.Key, hash, long.MaxValue) is { Length: not null } newest)
            {
                rows.Add(next, entry.Key, hash, newest.Value);
            }
        }

        return new(rows, blocks, next, allDeleted, table.HasDeletedRanges ? next.Number : deletedAt);
    }

    /// <summary>Frees the blocks of a store that closes. Its rows are overwritten in time.</summary>
    public void Close()
    {
        rows.Outdate(view);
        blocks.Clear();
    }

    private static long NewOwner() => Interlocked.Increment(ref lastOwner);
}
