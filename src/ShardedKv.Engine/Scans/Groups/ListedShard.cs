using ShardedKv.Core.Requests;
using ShardedKv.Engine.Groups;

namespace ShardedKv.Engine.Scans;

/// <summary>Describes a shard as one scan finds it in a snapshot.</summary>
/// <param name="Time">The shard's time in the snapshot. A key that has expired by then is hidden. A key that only the
/// replica's clock calls expired is still shown.</param>
/// <param name="Now">The shard's time by the replica's clock, from which a key's remaining TTL is counted.</param>
internal sealed record ListedShard(OwnedShard Owned, Revision Revision, LogTime Time, LogTime Now)
{
    /// <summary>Whether transactions have locked some of its keys.</summary>
    public bool HasLocks { get; init; }

    /// <summary>Whether the scan has skipped an expired key of this shard.</summary>
    public bool HasSkippedExpired { get; set; }
}
