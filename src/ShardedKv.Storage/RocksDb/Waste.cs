using ShardedKv.Engine.Store;
using ShardedKv.Storage.Memory;

namespace ShardedKv.Storage.RocksDb;

/// <summary>A compaction that frees disk space.</summary>
internal enum Reclaim
{
    /// <summary>Of the ranges that were deleted.</summary>
    Ranges,

    /// <summary>Of all rows.</summary>
    Everything,

    /// <summary>Of the keys of large values, which shows what in the blob files is garbage.</summary>
    LargeKeys,

    /// <summary>Copies what is still needed out of the oldest blob files.</summary>
    Blobs,
}

/// <summary>What a database holds now.</summary>
/// <param name="LiveBytes">The shards' keys and values.</param>
/// <param name="BlobBytes">The blob files, garbage included.</param>
internal readonly record struct SpaceInUse(long LiveBytes, long BlobBytes, long BlobGarbageBytes);

/// <summary>What is known of deleted data that still takes disk space, and the rules for when to free it.</summary>
/// <remarks>RocksDB compacts when new data arrives. By itself it would keep the files of a shard that has moved away
/// from an idle store for ever.</remarks>
/// <param name="Ranges">Deleted ranges that are worth a compaction.</param>
/// <param name="PeakBytes">The most that the shards have held since everything was last compacted.</param>
/// <param name="LargeBytesWritten">Since the keys of large values were last compacted. Deleted bytes count too,
/// and runs of new values do not.</param>
internal sealed record Waste(KeyRanges Ranges, long PeakBytes, long LargeBytesWritten)
{
    /// <summary>Less than this is left to the compactions that come by themselves.</summary>
    public const long BytesMin = 1L << 20;

    private const long LargeBytesWrittenMin = 64L << 20;
    private const int RangesMax = 64;

    public static readonly Waste None = new(KeyRanges.None, 0, 0);

    /// <summary>Rows were deleted or became smaller since everything was last compacted. This is not stored, and
    /// counts as true when a store opens.</summary>
    public bool HasDeletions { get; init; } = true;

    /// <param name="deleted">Those of the flush's ranges that are worth a compaction.</param>
    /// <param name="droppedBytes">What the shards held that the flush deletes whole.</param>
    public Waste AfterFlush(
        IReadOnlyCollection<StoreRange> deleted, long droppedBytes, long liveBytes, long largeBytes, bool hasDeletions)
    {
        var ranges = Ranges.With(deleted);
        return new Waste(
            ranges.All.Count <= RangesMax
                ? ranges
                : KeyRanges.None.With([new StoreRange(ranges.All[0].First, ranges.All[^1].End)]),
            Math.Max(PeakBytes - droppedBytes, liveBytes),
            LargeBytesWritten + largeBytes)
        {
            HasDeletions = HasDeletions || hasDeletions,
        };
    }

    /// <param name="savesSpace">The disk is running out of room, so every byte counts.</param>
    /// <returns>Null if nothing is worth a compaction.</returns>
    public Reclaim? Due(SpaceInUse space, bool savesSpace)
    {
        var shrunk = PeakBytes - space.LiveBytes;
        var garbageMax = savesSpace ? space.BlobBytes / 16 : Math.Max(BytesMin, space.BlobBytes / 3);
        return !Ranges.IsEmpty ? Reclaim.Ranges
            : (savesSpace && HasDeletions) || (shrunk >= BytesMin && shrunk >= space.LiveBytes / 2) ? Reclaim.Everything
            : LargeBytesWritten >= Math.Max(LargeBytesWrittenMin, space.BlobBytes / 2) ? Reclaim.LargeKeys
            : space.BlobGarbageBytes > garbageMax ? Reclaim.Blobs
            : null;
    }

    /// <summary>With what a compaction is freeing now, which has to be repeated if the store closes first.</summary>
    public Waste Including(Waste begun) => new(
        Ranges.With([.. begun.Ranges.All]),
        Math.Max(PeakBytes, begun.PeakBytes),
        Math.Max(LargeBytesWritten, begun.LargeBytesWritten));

    /// <summary>What is left once this compaction has begun.</summary>
    public Waste Without(Reclaim begun, long liveBytes) => begun switch
    {
        Reclaim.Ranges => this with { Ranges = KeyRanges.None },
        Reclaim.Everything => new Waste(Ranges, liveBytes, 0) { HasDeletions = false },
        _ => this with { LargeBytesWritten = 0 },
    };
}
