using ShardedKv.Core.Keys;
using ShardedKv.Engine.Store;
using ShardedKv.Raft;
using ShardedKv.Storage.Memory;

namespace ShardedKv.Storage.Stores;

/// <summary>The memtables up to one batch, over one view of the file.</summary>
/// <param name="isLong">As the state's view was entered.</param>
internal sealed class StoreSnapshot(StoreState state, LogPosition applied, bool isLong, ListingFlushes flushes)
    : IStoreSnapshot, IReadsManyKeys, IListsRows, IVisitsRows
{
    private readonly long sequence = applied.Index.Value;
    private int disposed;
    private long listedDeletions;

    public LogPosition Applied { get; } = applied;

    public bool TryGet(ReadOnlySpan<byte> key, out ReadOnlyMemory<byte> value)
    {
        ObjectDisposedException.ThrowIf(disposed != 0, this);
        if (state.FindInMemory(key, sequence) is { } version)
        {
            var read = version.Read();
            value = read.GetValueOrDefault();
            return read.HasValue;
        }

        var stored = state.View.Get(key);
        value = stored;
        return stored is not null;
    }

    public bool TryGetPopular(ReadOnlySpan<byte> key, out ReadOnlyMemory<byte> row)
    {
        ObjectDisposedException.ThrowIf(disposed != 0, this);
        var hash = KeyHash.Of(key);
        if (state.FindInMemory(key, hash, sequence) is { } version)
        {
            var read = version.Read();
            row = read.GetValueOrDefault();
            return read.HasValue;
        }

        var stored = state.Cache.RowOf(key, hash);
        if (stored is null && (stored = state.View.GetToCache(key)) is not null)
        {
            state.Cache.Offer(key, hash, stored);
        }

        row = stored;
        return stored is not null;
    }

    public void Read(List<byte[]> keys, RowFound found)
    {
        ObjectDisposedException.ThrowIf(disposed != 0, this);
        var onDisk = 0;
        for (var i = 0; i < keys.Count; i++)
        {
            if (state.FindInMemory(keys[i], sequence) is not { } version)
            {
                keys[onDisk++] = keys[i];
            }
            else if (version.Length is not null)
            {
                found(keys[i], version.Value);
            }
        }

        keys.RemoveRange(onDisk, keys.Count - onDisk);
        state.View.GetEach(keys, found);
    }

    public IEnumerable<KeyValuePair<ReadOnlyMemory<byte>, ReadOnlyMemory<byte>>> Scan(
        ReadOnlyMemory<byte> first, ReadOnlyMemory<byte> end)
    {
        ObjectDisposedException.ThrowIf(disposed != 0, this);
        var merge = new SnapshotMerge(state, sequence, first, end);
        while (merge.TryNext(out var row))
        {
            yield return row;
            ObjectDisposedException.ThrowIf(disposed != 0, this);
        }
    }

    public IEnumerable<KeyValuePair<ReadOnlyMemory<byte>, ReadOnlyMemory<byte>>> Scan(
        ReadOnlyMemory<byte> first, ReadOnlyMemory<byte> end, bool descending, int valueBytesMax = int.MaxValue)
    {
        // The view may cut a value to its head, which is less than this caller may need.
        var readBytesMax = valueBytesMax <= IListsRows.HeadBytes ? valueBytesMax : int.MaxValue;
        return Merged(first, end, descending, readBytesMax, listedRows: null)
            .Select(row => row.Value.Length <= valueBytesMax ? row : new(row.Key, row.Value[..valueBytesMax]));
    }

    public IEnumerable<KeyValuePair<ReadOnlyMemory<byte>, ReadOnlyMemory<byte>>> List(
        StoreRange range, bool descending, int valueBytesMax, int rowsExpected) =>
        Merged(range.First, range.End, descending, valueBytesMax, rowsExpected);

    public KeyCursor Keys(KeyListing listing)
    {
        ObjectDisposedException.ThrowIf(disposed != 0, this);
        var all = new StoreRange(listing.Prefix, KeyRange.EndOf(listing.Prefix)!);
        return SnapshotKeys.CanList(state, sequence, all)
            ? new SnapshotKeys(state, sequence, all, listing, count => flushes.Skipped(count, ref listedDeletions))
            : KeyCursor.OfRows(this, listing);
    }

    /// <summary>Shows the rows on the disk, up to the first key that a memtable may have changed.</summary>
    public byte[]? VisitFirst(byte[] first, byte[] end, RowSeen seen)
    {
        ObjectDisposedException.ThrowIf(disposed != 0, this);
        foreach (var table in state.Tables)
        {
            end = first.AsSpan().SequenceCompareTo(end) < 0 ? table.UntouchedEnd(first, end) : end;
        }

        return state.View is not RocksView disk || first.AsSpan().SequenceCompareTo(end) >= 0 ? first
            : disk.Visit(first, end, seen) ? end
            : null;
    }

    /// <summary>The size in the file as this snapshot sees it, its tables' deleted ranges taken away and their writes not added.</summary>
    public RangeSize ApproximateSize(ReadOnlyMemory<byte> first, ReadOnlyMemory<byte> end)
    {
        var hidden = SnapshotMerge.HiddenRanges(state, sequence)[^1];
        var size = default(RangeSize);
        while (first.Span.SequenceCompareTo(end.Span) < 0)
        {
            var next = hidden.AtOrAfter(first.Span);
            var stop = next is { } range && range.First.AsSpan().SequenceCompareTo(end.Span) < 0 ? range.First : end;
            if (first.Span.SequenceCompareTo(stop.Span) < 0)
            {
                var part = state.View.SampledSize(first.Span, stop.Span);
                size = new RangeSize(size.Rows + part.Rows, size.Bytes + part.Bytes);
            }

            first = next is { } passed ? passed.End : end;
        }

        return size;
    }

    /// <summary>As <see cref="ReplicaStore.Count"/>. Deleted ranges are stepped over.</summary>
    public (RangeSize Size, byte[]? Next) Count(ReadOnlySpan<byte> first, ReadOnlySpan<byte> end, int rowsMax)
    {
        var hidden = SnapshotMerge.HiddenRanges(state, sequence)[^1].AtOrAfter(first);
        if (hidden is not { } range || range.First.AsSpan().SequenceCompareTo(end) >= 0)
        {
            return state.View.Count(first, end, rowsMax);
        }

        var (size, next) = state.View.Count(first, range.First, rowsMax);
        return (size, next ?? (range.End.AsSpan().SequenceCompareTo(end) < 0 ? range.End : null));
    }

    public void Dispose()
    {
        if (Interlocked.Exchange(ref disposed, 1) == 0)
        {
            state.View.Leave(isLong);
        }
    }

    /// <param name="listedRows">How many rows a listing expects; null for other scans, which ask for no flush.</param>
    private IEnumerable<KeyValuePair<ReadOnlyMemory<byte>, ReadOnlyMemory<byte>>> Merged(
        ReadOnlyMemory<byte> first, ReadOnlyMemory<byte> end, bool descending, int valueBytesMax, int? listedRows)
    {
        ObjectDisposedException.ThrowIf(disposed != 0, this);
        var pageRows = Math.Min(listedRows ?? int.MaxValue, SnapshotMerge.FirstPageRows);
        var up = descending ? null : new SnapshotMerge(state, sequence, first, end, valueBytesMax, pageRows);
        var down = descending ? new SnapshotMergeDown(state, sequence, first, end, valueBytesMax, pageRows) : null;
        while (true)
        {
            var hasRow = up?.TryNext(out var row) ?? down!.TryNext(out row);
            if (listedRows is not null && (up?.Deletions ?? down!.Deletions) is > 0 and var deletions)
            {
                flushes.Skipped(deletions, ref listedDeletions);
            }

            if (!hasRow)
            {
                yield break;
            }

            yield return row;
            ObjectDisposedException.ThrowIf(disposed != 0, this);
        }
    }
}
