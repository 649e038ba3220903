using System.Diagnostics;
using ShardedKv.Engine.Store;
using ShardedKv.Storage.Files;

namespace ShardedKv.Storage.RocksDb;

/// <summary>Runs the compactions that <see cref="RocksDb.Waste"/> asks for, one at a time, beside the flusher. One
/// caller. Closing the database ends a compaction that is under way.</summary>
/// <param name="compactedAll">Called when a compaction of all rows has ended.</param>
internal sealed class Reclaimer(RocksDatabase database, Waste waste, Action compactedAll)
{
    /// <summary>Scans step over so many deletions in about a fifth of a second.</summary>
    public const long SkippedDeletionsMin = 1_000_000;

    /// <summary>After every so many pages of scans, their seeks are weighed against a compaction.</summary>
    public const long PagesMin = 8_192;

    /// <summary>To seek in one more file takes longer than to compact so many bytes.</summary>
    private const int BytesPerSeek = 256;

    /// <summary>To step over a deletion takes longer than to compact so many bytes.</summary>
    private const int BytesPerSkippedDeletion = 8;

    /// <summary>The most that one collection of blob files copies, and so the most room that it needs.</summary>
    private const long CopiedBlobBytesMax = 1L << 30;

    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan RestMin = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan RestMax = TimeSpan.FromMinutes(1);

    /// <summary>The shards of one move are deleted within moments of each other. A compaction that began with the first
    /// of them would rewrite the rows of the others.</summary>
    private static readonly TimeSpan RangesWait = TimeSpan.FromSeconds(1);

    private (Thread Thread, Waste Begun)? running;
    private long changedAt;
    private TimeSpan rest;
    private long? rangesSeenAt;
    private long skippedDeletions;
    private long pagesSinceFlush;

    /// <summary>What no compaction has begun to free.</summary>
    public Waste Waste { get; set; } = waste;

    public Waste Unfinished => running is { } now ? Waste.Including(now.Begun) : Waste;

    public bool HasWork(long liveBytes, bool savesSpace) => Due(Space(liveBytes), savesSpace) is not null;

    /// <summary>Counts a page of a scan, and the deletions that it has stepped over. From any thread.</summary>
    /// <returns>Whether it is time to call <see cref="Step"/>.</returns>
    public bool CountPage(long deletions)
    {
        var hasSkippedMany = Interlocked.Add(ref skippedDeletions, deletions) % SkippedDeletionsMin < deletions;
        return Interlocked.Increment(ref pagesSinceFlush) % PagesMin == 0 || hasSkippedMany;
    }

    public void Flushed() => Volatile.Write(ref pagesSinceFlush, 0);

    /// <summary>Begins the next compaction if it is time for one.</summary>
    /// <returns>When to call it again; infinite if nothing is left to free.</returns>
    public TimeSpan Step(long liveBytes, bool savesSpace, Func<long> freeBytes)
    {
        if (running is { } now)
        {
            if (now.Thread.IsAlive)
            {
                return Poll;
            }

            // At most half of the time goes into these compactions.
            rest = TimeSpan.FromTicks(
                Math.Clamp(Stopwatch.GetElapsedTime(changedAt).Ticks, RestMin.Ticks, RestMax.Ticks));
            (running, changedAt) = (null, Stopwatch.GetTimestamp());
        }

        var space = Space(liveBytes);
        if (Due(space, savesSpace) is not { } due)
        {
            return Timeout.InfiniteTimeSpan;
        }

        if (rest - Stopwatch.GetElapsedTime(changedAt) is var left && left > TimeSpan.Zero)
        {
            return left;
        }

        if (due == Reclaim.Ranges && !savesSpace
            && Stopwatch.GetElapsedTime(rangesSeenAt ??= Stopwatch.GetTimestamp()) < RangesWait)
        {
            return Poll;
        }

        // A compaction keeps what an older snapshot still sees. The one that remains is the store's current view.
        if (database.Property("num-snapshots") > 1)
        {
            return Poll;
        }

        Begin(due, due == Reclaim.Blobs ? ShareOfBlobs(space.BlobBytes, freeBytes()) : 0);
        (Waste, rangesSeenAt) = (Waste.Without(due, liveBytes), null);
        Volatile.Write(ref pagesSinceFlush, 0);
        return Poll;
    }

    private Reclaim? Due(SpaceInUse space, bool savesSpace) => Waste.Due(space, savesSpace)
        ?? (DeletionsSlowScans() || (!savesSpace && FlushesSlowScans()) ? Reclaim.Everything : null);

    /// <summary>Each page of a scan seeks in every level and every unmerged flush, and only further flushes make
    /// RocksDB merge those. Only the seeks since the last flush count, because under many writes a compaction's gain
    /// would not last.</summary>
    private bool FlushesSlowScans() =>
        Volatile.Read(ref pagesSinceFlush) is >= PagesMin and var pages
        && pages * (SortedRuns() - 1) * BytesPerSeek >= database.Sizes.FileBytes;

    /// <summary>The files of level 0 overlap each other, and those of any other level do not.</summary>
    private long SortedRuns() => Enumerable.Range(0, RocksOptions.Levels)
        .Sum(level => Math.Min(database.Property($"num-files-at-level{level}"), level == 0 ? long.MaxValue : 1));

    /// <summary>The deletions of an index whose fields often change lie between its rows, where no seek passes them.
    /// A compaction is due once they have cost the scans more time than it takes.</summary>
    private bool DeletionsSlowScans() =>
        Volatile.Read(ref skippedDeletions) is >= SkippedDeletionsMin and var skipped
        && skipped * BytesPerSkippedDeletion >= database.Sizes.FileBytes;

    private SpaceInUse Space(long liveBytes)
    {
        var sizes = database.Sizes;
        return new SpaceInUse(liveBytes, sizes.BlobBytes, sizes.BlobGarbageBytes);
    }

    /// <summary>As many of the oldest blob files as there is room for, and at least one.</summary>
    private double ShareOfBlobs(long blobBytes, long freeBytes) => Math.Min(1, Math.Max(
        (double)Math.Min(CopiedBlobBytesMax, freeBytes / 4) / blobBytes,
        1.5 / Math.Max(1, database.Property("num-blob-files"))));

    private void Begin(Reclaim due, double shareOfBlobs)
    {
        IEnumerable<StoreRange> deleted =
            from space in (KeySpace[])[KeySpace.Rows, KeySpace.Large]
            from range in Waste.Ranges.All
            select new StoreRange(RocksRows.Key(space, range.First), RocksRows.Key(space, range.End));
        StoreRange[] ranges = due switch
        {
            Reclaim.Ranges => [.. deleted],
            Reclaim.Everything => [new StoreRange(RocksState.Key, RocksRows.EndOf(KeySpace.Large))],
            _ => [new StoreRange(RocksRows.Key(KeySpace.Large, []), RocksRows.EndOf(KeySpace.Large))],
        };
        var thread = new Thread(() => Compact(due, ranges, shareOfBlobs))
        {
            IsBackground = true,
            Name = "store-reclaim",
        };
        thread.Start();
        (running, changedAt) = ((thread, Waste), Stopwatch.GetTimestamp());
    }

    private void Compact(Reclaim due, StoreRange[] ranges, double shareOfBlobs)
    {
        try
        {
            foreach (var range in ranges)
            {
                database.Compact(range.First, range.End, rewritesAll: due != Reclaim.Everything, shareOfBlobs);
            }

            // Deletions stay in the last level, with the rows that they hide, if a snapshot saw those when they got there.
            foreach (var (first, last) in due == Reclaim.Everything ? database.FilesWithOldVersions() : [])
            {
                database.Compact(first, last, rewritesAll: true);
            }

            if (due == Reclaim.Everything)
            {
                Volatile.Write(ref skippedDeletions, 0);
                compactedAll();
            }
        }
        catch (StoreException)
        {
            // The database was closed.
            Volatile.Write(ref skippedDeletions, 0);
        }
    }
}
