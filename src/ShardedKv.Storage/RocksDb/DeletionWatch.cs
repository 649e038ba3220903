using ShardedKv.Engine.Store;
using ShardedKv.Storage.Memory;
using static ShardedKv.Storage.RocksDb.RocksNative;

namespace ShardedKv.Storage.RocksDb;

/// <summary>Counts the deletions that RocksDB skips between the rows of one page, and adds the ranges that have many to
/// <see cref="EmptyRanges"/>. RocksDB counts for each thread, so it must stay on the thread that has created it.
/// </summary>
internal sealed class DeletionWatch : IDisposable
{
    /// <summary>Skipping so many deletions takes about as long as a seek with a new iterator.</summary>
    public const int DeletionsMin = 16;

    private const int CountsNothing = 1;
    private const int CountsEvents = 2;
    private const int SkippedDeletionsMetric = 11;

    private readonly EmptyRanges empty;
    private readonly bool descending;
    private readonly int deletionsMin;
    private readonly nint counters;
    private readonly long countAtStart;
    private long countAtEdge;
    private int seeks;

    // The page's bound or its last row, beyond which no row has been found yet.
    private byte[] edge;
    private bool isEdgeRow;

    /// <param name="start">The bound at which the page begins: its first key, or its end if it descends.</param>
    /// <param name="rowsMax">A long scan notes only the ranges that cost it more than a page.</param>
    public DeletionWatch(EmptyRanges empty, byte[] start, bool descending, int rowsMax)
    {
        (this.empty, this.descending, edge) = (empty, descending, start);
        deletionsMin = Math.Max(DeletionsMin, rowsMax);
        rocksdb_set_perf_level(CountsEvents);
        counters = rocksdb_perfcontext_create();
        countAtStart = countAtEdge = Count;
    }

    /// <summary>The ranges to seek past.</summary>
    public KeyRanges Known => empty.Known;

    /// <summary>The deletions that the page has skipped one by one.</summary>
    public long Skipped => Count - countAtStart;

    private long Count => (long)rocksdb_perfcontext_metric(counters, SkippedDeletionsMetric);

    public void PassedKnownRange() => seeks++;

    public void ReachedRow(byte[] key)
    {
        Note(key, isRow: true);
        (edge, isEdgeRow) = (key, true);
    }

    /// <param name="bound">The range's end, or its first key if the page descends.</param>
    public void ReachedBound(ReadOnlySpan<byte> bound) => Note(bound, isRow: false);

    public void Dispose()
    {
        rocksdb_perfcontext_destroy(counters);
        rocksdb_set_perf_level(CountsNothing);
    }

    private static byte[] FirstAt(ReadOnlySpan<byte> key, bool isRow) => isRow ? [.. key, 0] : [.. key];

    /// <summary>Two known ranges without a row between them are joined, however few deletions lie there.</summary>
    private void Note(ReadOnlySpan<byte> reached, bool isRow)
    {
        var count = Count;
        if (count - countAtEdge >= deletionsMin || seeks > 1)
        {
            var range = descending
                ? new StoreRange(FirstAt(reached, isRow), [.. edge])
                : new StoreRange(FirstAt(edge, isEdgeRow), [.. reached]);
            if (range.First.AsSpan().SequenceCompareTo(range.End) < 0)
            {
                empty.Add(range);
            }
        }

        (countAtEdge, seeks) = (count, 0);
    }
}
