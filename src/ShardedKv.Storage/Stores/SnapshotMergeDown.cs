using ShardedKv.Storage.Memory;

namespace ShardedKv.Storage.Stores;

/// <summary><see cref="SnapshotMerge"/> from the last key to the first.</summary>
internal sealed class SnapshotMergeDown
{
    private const int PageRowsMax = 256;

    private readonly StoreState state;
    private readonly long sequence;
    private readonly ReadOnlyMemory<byte> first;
    private readonly int valueBytesMax;
    private readonly MemtableEntry?[] entries;
    private readonly uint[]?[] paths;

    // As in SnapshotMerge.
    private readonly KeyRanges[] hidden;
    private readonly List<KeyValuePair<byte[], byte[]>> page = [];

    // The page's rows lie below it, and what was read lies at or above it.
    private ReadOnlyMemory<byte> pageEnd;
    private bool morePages = true;
    private int pageRows;
    private int row;

    public SnapshotMergeDown(
        StoreState state, long sequence, ReadOnlyMemory<byte> first, ReadOnlyMemory<byte> end, int valueBytesMax,
        int firstPageRows)
    {
        pageRows = firstPageRows;
        (this.state, this.sequence, this.first, this.valueBytesMax) = (state, sequence, first, valueBytesMax);
        pageEnd = end;
        hidden = SnapshotMerge.HiddenRanges(state, sequence);
        (entries, paths) = (new MemtableEntry?[state.Tables.Length], new uint[]?[state.Tables.Length]);
        for (var i = 0; i < entries.Length; i++)
        {
            entries[i] = VisibleBelow(i, end.Span);
        }
    }

    /// <summary>The deletions in memtables that the last <see cref="TryNext"/> has stepped over.</summary>
    public int Deletions { get; private set; }

    public bool TryNext(out KeyValuePair<ReadOnlyMemory<byte>, ReadOnlyMemory<byte>> next)
    {
        for (Deletions = 0; GreatestKey() is { } key; Deletions++)
        {
            if (TakeNewest(key) is { } value)
            {
                next = new(key, value);
                return true;
            }
        }

        next = default;
        return false;
    }

    private byte[]? GreatestKey()
    {
        if (row == page.Count && morePages)
        {
            ReadPage();
        }

        var greatest = row < page.Count ? page[row].Key : null;
        foreach (var next in entries)
        {
            if (next is { } entry && (greatest is null || entry.Key.SequenceCompareTo(greatest) > 0))
            {
                greatest = entry.Key.ToArray();
            }
        }

        return greatest;
    }

    // Every source that stands on the key moves on; the first, which is the newest, gives the value.
    private ReadOnlyMemory<byte>? TakeNewest(byte[] key)
    {
        MemtableVersion? newest = null;
        for (var i = 0; i < entries.Length; i++)
        {
            if (entries[i] is { } entry && entry.Key.SequenceEqual(key))
            {
                newest ??= entry.At(sequence);
                entries[i] = VisibleBelow(i, key);
            }
        }

        if (row == page.Count || !page[row].Key.AsSpan().SequenceEqual(key))
        {
            return newest!.Value.Read(valueBytesMax);
        }

        var stored = page[row++].Value;
        return newest is { } version ? version.Read(valueBytesMax) : stored;
    }

    private MemtableEntry? VisibleBelow(int table, ReadOnlySpan<byte> end)
    {
        var next = state.Tables[table].SeekBelow(end, ref paths[table]);
        while (next is { } entry && entry.Key.SequenceCompareTo(first.Span) >= 0)
        {
            if (hidden[table].Containing(entry.Key) is { } range)
            {
                next = state.Tables[table].SeekBelow(range.First, ref paths[table]);
            }
            else if (entry.At(sequence) is null)
            {
                next = state.Tables[table].SeekBelow(entry.Key, ref paths[table]);
            }
            else
            {
                return entry;
            }
        }

        return null;
    }

    private void ReadPage()
    {
        page.Clear();
        row = 0;
        while (page.Count == 0 && morePages)
        {
            var next = hidden[^1].Below(pageEnd.Span);
            if (next is { } covering && covering.End.AsSpan().SequenceCompareTo(pageEnd.Span) >= 0)
            {
                pageEnd = covering.First;
                next = hidden[^1].Below(pageEnd.Span);
            }

            var stop = next is { } range && range.End.AsSpan().SequenceCompareTo(first.Span) > 0 ? range.End : first;
            var pages = new BasePages(state, sequence, descending: true, valueBytesMax);
            if (pages.Read(stop.Span, excludesFirst: false, pageEnd.Span, pageRows, page))
            {
                pageEnd = page[^1].Key;
            }
            else
            {
                pageEnd = stop;
                morePages = stop.Span.SequenceCompareTo(first.Span) > 0;
            }
        }

        pageRows = Math.Min(2 * pageRows, PageRowsMax);
    }
}
