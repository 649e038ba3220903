using ShardedKv.Engine.Store;

namespace ShardedKv.Storage.Stores;

/// <summary>Reads pages of the rows that lie beneath a snapshot's memtables: those on the disk, and those of the sorted
/// runs that are not flushed yet. The disk has no row within the range of such a run.</summary>
/// <param name="valueBytesMax">A longer value may be cut.</param>
internal readonly struct BasePages(StoreState state, long sequence, bool descending, int valueBytesMax)
{
    private const int PageBytesMax = 256 * 1024;

    /// <summary>Adds copies of the first or the last rows of [first, end) to an empty page.</summary>
    /// <param name="excludesFirst">The range begins after <paramref name="first"/>.</param>
    /// <returns>Whether there may be more rows. If so, the page is not empty.</returns>
    public bool Read(
        ReadOnlySpan<byte> first, bool excludesFirst, ReadOnlySpan<byte> end, int rowsMax,
        List<KeyValuePair<byte[], byte[]>> page)
    {
        while (NearestRun(first, end) is { } run)
        {
            if (excludesFirst)
            {
                first = (byte[])[.. first, 0];
                excludesFirst = false;
                continue;
            }

            var from = descending ? run.Range.End : first;
            var to = descending ? end : run.Range.First;
            if (from.SequenceCompareTo(to) < 0)
            {
                ReadDisk(from, excludesFirst: false, to, rowsMax, page);
            }

            if (page.Count == 0)
            {
                ReadRun(run, run.CountBelow(first), run.CountBelow(end), rowsMax, page);
            }

            if (page.Count > 0)
            {
                return true;
            }

            first = descending ? first : run.Range.End;
            end = descending ? run.Range.First : end;
        }

        return first.SequenceCompareTo(end) < 0 && ReadDisk(first, excludesFirst, end, rowsMax, page);
    }

    private static bool IsAfter(SortedRun run, SortedRun other) =>
        run.Range.First.AsSpan().SequenceCompareTo(other.Range.First) > 0;

    private SortedRun? NearestRun(ReadOnlySpan<byte> first, ReadOnlySpan<byte> end)
    {
        SortedRun? nearest = null;
        foreach (var table in state.Tables)
        {
            if (!table.Runs.IsEmpty && first.SequenceCompareTo(end) < 0
                && table.Runs.Nearest(first, end, descending, sequence) is { } run
                && (nearest is null || IsAfter(run, nearest) == descending))
            {
                nearest = run;
            }
        }

        return nearest;
    }

    private bool ReadDisk(
        ReadOnlySpan<byte> first, bool excludesFirst, ReadOnlySpan<byte> end, int rowsMax,
        List<KeyValuePair<byte[], byte[]>> page) => descending
        ? state.View.ReadPageBelow(first, end, rowsMax, page, valueBytesMax)
        : state.View.ReadPage(first, excludesFirst, end, rowsMax, page, valueBytesMax);

    private void ReadRun(SortedRun run, int low, int high, int rowsMax, List<KeyValuePair<byte[], byte[]>> page)
    {
        for (var bytes = 0L; page.Count < Math.Min(high - low, rowsMax) && bytes < PageBytesMax;)
        {
            var place = descending ? high - 1 - page.Count : low + page.Count;
            page.Add(new(run.StoredKeyAt(place), run.RowAt(place)));
            bytes += page[^1].Value.Length;
        }
    }
}
