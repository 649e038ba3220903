using ShardedKv.Engine.Store;
using ShardedKv.Storage.Memory;

namespace ShardedKv.Storage.RocksDb;

/// <summary>What a memtable changes in a database: the newest version of each key, and the deleted ranges.</summary>
internal sealed class TableChanges
{
    /// <summary>A run of large values has at least this size and number, which scattered writes do not reach.</summary>
    private const int LargeRunBytesMin = 4 << 20;
    private const int LargeRunValuesMin = 4;

    /// <summary>A seek costs as much as many probes of the bloom filters.</summary>
    private const int ProbesPerSeek = 512;

    private readonly List<MemtableEntry> entries = [];
    private readonly TableRuns runs;
    private List<MemtableEntry> largeRun = [];

    /// <param name="below">Only keys below this one count; null: all do.</param>
    public TableChanges(Memtable table, byte[]? below = null)
    {
        runs = table.Runs;
        var hidden = KeyRanges.None.With(table.DeletedRangesAt(long.MaxValue));
        Ranges =
        [
            .. hidden.All.Where(range => IsBelow(range.First))
                .Select(range => IsBelow(range.End) ? range : range with { End = below! }),
        ];
        for (var next = table.Seek([]); next is { } entry && IsBelow(entry.Key); next = entry.Next())
        {
            // What was written before its range was deleted is not written at all.
            if (hidden.Containing(entry.Key) is null)
            {
                entries.Add(entry);
                var length = entry.Newest.Length;
                HasDeletions |= length is null;
                LargeBytes += RocksRows.IsLarge(length ?? 0) ? length!.Value : 0;
            }
        }

        HasDeletions |= Ranges.Length > 0;

        bool IsBelow(ReadOnlySpan<byte> key) => below is null || key.SequenceCompareTo(below) < 0;
    }

    public StoreRange[] Ranges { get; }

    public IReadOnlyList<MemtableEntry> Entries => entries;

    public bool IsEmpty => entries.Count == 0 && Ranges.Length == 0;

    public bool HasDeletions { get; }

    /// <summary>The large values among them, together.</summary>
    public long LargeBytes { get; }

    /// <summary>The part of <see cref="LargeBytes"/> that <see cref="TakeLargeRun"/> has taken.</summary>
    public long LargeRunBytes { get; private set; }

    /// <summary>Leaves out the rows that have come and gone since the last flush, as index rows and locks do. Their
    /// deletions would hide nothing, and every scan would have to step over them.</summary>
    /// <param name="before">The database without these changes.</param>
    public void DropNeedlessDeletions(RocksReader before) => entries.RemoveAll(entry =>
        entry.Newest is { Length: null, Older: not null }
        && RowBytesInRun(entry.Key) is null && !before.Has(entry.Key));

    /// <summary>Takes out the large values of the shard that has the middle one of them, if they are all new, as an
    /// upload brings them. In a file of their own they go straight to the last level, and no compaction rewrites them.
    /// Their rows stay with the other changes.</summary>
    /// <returns>Empty if they are no run.</returns>
    public List<MemtableEntry> TakeLargeRun(RocksReader before)
    {
        var large = LargeBytes < LargeRunBytesMin
            ? []
            : entries.FindAll(entry => RocksRows.IsLarge(entry.Newest.Length ?? 0));
        var run = large.FindAll(entry => AreOfOneShard(entry, large[large.Count / 2]));
        var bytes = run.Sum(entry => (long)entry.Newest.Value.Length);
        if (bytes >= LargeRunBytesMin && run.Count >= LargeRunValuesMin && HasNoRows(before, run[0], run[^1]))
        {
            (largeRun, LargeRunBytes) = (run, bytes);
        }

        return largeRun;
    }

    /// <param name="before">The database without these changes; null if neither it nor the table's sorted runs have
    /// ever held a large value.</param>
    public void WriteTo(TableFile file, RocksReader? before)
    {
        foreach (var range in Ranges)
        {
            file.DeleteRange(KeySpace.Rows, range);
            if (before is not null)
            {
                file.DeleteRange(KeySpace.Large, range);
            }
        }

        foreach (var entry in entries)
        {
            if (entry.Newest is { Length: not null } version)
            {
                file.PutValue(KeySpace.Rows, entry.Key, version.Value);
            }
            else
            {
                file.Delete(KeySpace.Rows, entry.Key);
            }
        }

        var (probes, noLargeBelow) = (0, Array.Empty<byte>());
        foreach (var entry in before is null && LargeBytes == 0 ? [] : entries)
        {
            if (largeRun is [var first, .., var last]
                && entry.Key.SequenceCompareTo(first.Key) >= 0 && entry.Key.SequenceCompareTo(last.Key) <= 0)
            {
                continue;
            }

            if (RocksRows.IsLarge(entry.Newest.Length ?? 0))
            {
                file.PutValue(KeySpace.Large, entry.Key, entry.Newest.Value);
            }
            else if (MayHaveLarge(entry.Key) || RocksRows.IsLarge(RowBytesInRun(entry.Key) ?? 0))
            {
                file.Delete(KeySpace.Large, entry.Key);
            }
        }

        // Large values are usually in a few ranges, so one seek saves the probes of all keys up to the next of them.
        bool MayHaveLarge(ReadOnlySpan<byte> key)
        {
            if (before is null || key.SequenceCompareTo(noLargeBelow) < 0)
            {
                return false;
            }

            noLargeBelow = ++probes % ProbesPerSeek == 0 ? before.FirstFrom(KeySpace.Large, [.. key]) : noLargeBelow;
            return before.MayHaveLarge(key);
        }
    }

    private static bool AreOfOneShard(MemtableEntry one, MemtableEntry other) =>
        one.Key.CommonPrefixLength(other.Key) > StoreKeys.ShardPrefixBytes;

    private bool HasNoRows(RocksReader before, MemtableEntry first, MemtableEntry last) =>
        new StoreRange([.. first.Key], [.. last.Key, 0]) is var range
        && !runs.Overlap(range) && before.Count(range.First, range.End, rowsMax: 1).Size.Rows == 0;

    /// <returns>Null if no sorted run of the table has the key.</returns>
    private int? RowBytesInRun(ReadOnlySpan<byte> key) =>
        runs.Find(key, long.MaxValue) is var (run, place) ? run.RowBytesAt(place) : null;
}
