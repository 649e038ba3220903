using ShardedKv.Engine.Store;

namespace ShardedKv.Storage.Memory;

/// <summary>The sorted runs that wait beside one memtable for its flush. They do not overlap. The set is immutable.
/// </summary>
/// <remarks>A store accepts a run only if no memtable has a key, a deleted range or another run in its range. So every
/// change in a memtable is newer than a run that it overlaps, and readers can treat runs as rows of the disk.</remarks>
internal sealed class TableRuns
{
    public static readonly TableRuns None = new([]);

    // In key order, each with the log index of its batch.
    private readonly (SortedRun Run, long Sequence)[] runs;

    private TableRuns((SortedRun, long)[] runs) => this.runs = runs;

    public bool IsEmpty => runs.Length == 0;

    /// <summary>The runs in key order.</summary>
    public IEnumerable<SortedRun> All => runs.Select(one => one.Run);

    public TableRuns With(SortedRun run, long sequence)
    {
        var place = CountBelow(run.Range.First);
        return new TableRuns([.. runs.AsSpan(0, place), (run, sequence), .. runs.AsSpan(place)]);
    }

    public bool Overlap(StoreRange range) =>
        CountBelow(range.First) is var place && place < runs.Length && runs[place].Run.Range.Overlaps(range);

    /// <returns>The run that has a row with this key and is visible at the sequence, and the row's place.</returns>
    public (SortedRun Run, int Place)? Find(ReadOnlySpan<byte> key, long sequence) =>
        CountBelow(key) is var at && at < runs.Length && runs[at].Sequence <= sequence
        && runs[at].Run.Find(key) is { } place
            ? (runs[at].Run, place)
            : null;

    /// <summary>Finds the first or the last run that overlaps [first, end) and is visible at the sequence.</summary>
    public SortedRun? Nearest(ReadOnlySpan<byte> first, ReadOnlySpan<byte> end, bool descending, long sequence)
    {
        var (low, high) = (CountBelow(first), CountBelow(end));
        high += high < runs.Length && runs[high].Run.Range.First.AsSpan().SequenceCompareTo(end) < 0 ? 1 : 0;
        for (var step = 0; step < high - low; step++)
        {
            var (run, writtenAt) = runs[descending ? high - 1 - step : low + step];
            if (writtenAt <= sequence)
            {
                return run;
            }
        }

        return null;
    }

    /// <summary>Counts the runs that end at or below the key.</summary>
    private int CountBelow(ReadOnlySpan<byte> key)
    {
        var (low, high) = (0, runs.Length);
        while (low < high)
        {
            var middle = (low + high) >>> 1;
            (low, high) = key.SequenceCompareTo(runs[middle].Run.Range.End) >= 0 ? (middle + 1, high) : (low, middle);
        }

        return low;
    }
}
