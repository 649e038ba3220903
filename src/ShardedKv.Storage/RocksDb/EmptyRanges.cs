using ShardedKv.Engine.Store;
using ShardedKv.Storage.Memory;

namespace ShardedKv.Storage.RocksDb;

/// <summary>Ranges in which scans have found many deletions and no row, in the database as one flush has left it.
/// Later scans seek past them. Thread-safe.</summary>
/// <remarks>RocksDB steps over deletions one by one until a compaction drops them, so the head of a queue would get
/// slower with each key that is consumed. Compacting the range does not keep up with a queue that is consumed all the
/// time: each flush spans all keys, so every such compaction rewrites the whole first level.</remarks>
internal sealed class EmptyRanges(KeyRanges inherited)
{
    /// <summary>Beyond this number a random range is forgotten, and the next scan there finds it again.</summary>
    public const int RangesMax = 1_024;

    private readonly Lock gate = new();
    private volatile KeyRanges known = inherited;

    public KeyRanges Known => known;

    public void Add(StoreRange range)
    {
        lock (gate)
        {
            var others = known.All.Count < RangesMax ? known : known.WithoutAt(Random.Shared.Next(RangesMax));
            known = others.Including(range);
        }
    }

    /// <summary>To be called when a compaction has dropped the deletions, so that seeks no longer pay.</summary>
    public void Clear()
    {
        lock (gate)
        {
            known = KeyRanges.None;
        }
    }

    /// <summary>What is still empty once a table is flushed. Of a range that gets new rows, the parts before the first
    /// and after the last of them remain. A range that gets a sorted run is forgotten.</summary>
    /// <param name="hasEntries">Whether the files hold anything in a range. Parts without deletions are forgotten.
    /// </param>
    public EmptyRanges After(Memtable table, Func<StoreRange, bool> hasEntries)
    {
        var left = new List<StoreRange>();
        foreach (var range in known.All.Where(range => !table.Runs.Overlap(range)))
        {
            MemtableEntry? lowest = null, highest = null;
            var next = table.Seek(range.First);
            for (; next is { } entry && range.Contains(entry.Key); next = entry.Next())
            {
                if (entry.Newest.Length is not null)
                {
                    (lowest, highest) = (lowest ?? entry, entry);
                }
            }

            if (lowest is not { } first || highest is not { } last)
            {
                left.Add(range);
                continue;
            }

            StoreRange[] parts = [range with { End = [.. first.Key] }, range with { First = [.. last.Key, 0] }];
            left.AddRange(parts.Where(part => part.First.AsSpan().SequenceCompareTo(part.End) < 0 && hasEntries(part)));
        }

        return new EmptyRanges(KeyRanges.None.With([.. left.Take(RangesMax)]));
    }
}
