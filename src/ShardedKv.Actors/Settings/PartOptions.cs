using ShardedKv.Actors.Memory;
using ShardedKv.Core.Keys;
using ShardedKv.Engine.Balancing;
using ShardedKv.Engine.HandOff;
using ShardedKv.Engine.Drivers;
using ShardedKv.Raft;
using ShardedKv.Raft.Leases;
using ShardedKv.Storage.Memory;
using ShardedKv.Storage.Stores;

namespace ShardedKv.Actors.Settings;

/// <summary>The options of a replica's parts, which know of no settings.</summary>
internal static class PartOptions
{
    /// <summary>A sleeping follower asks its leader whether it is alive after this many slow ticks. That finds a leader
    /// which has stopped on a node that still runs, if no request has found it before.</summary>
    private const int SleepingTicksMax = 12;

    /// <summary>More than this gains no speed, whatever the budget.</summary>
    private const long AutoMemtableBytesMax = 256L << 20;

    private const long AutoTableBytes = 8L << 20;

    /// <summary>RocksDB rewrites its whole first level after a fixed number of flushes. With tables of this size, those
    /// flushes are about as large as that level.</summary>
    private const long AutoRocksDbTableBytesMax = 32L << 20;

    /// <summary>So many full tables fit into a node's limit: one to write and one to flush, for four busy groups.
    /// </summary>
    private const int TablesOfNode = 8;

    /// <summary>A read from the cache takes half as long as one from the operating system's page cache. Still, a
    /// process without a memory limit shares its machine, and should not take gigabytes of it unasked.</summary>
    private const long AutoCacheBytesMax = 1L << 30;

    private static readonly TimeSpan AutoSleepAfter = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan AutoMemtableAge = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan AutoRocksDbMemtableAge = TimeSpan.FromSeconds(30);

    /// <returns>Null if balancing is off.</returns>
    public static BalanceSettings? Balance(SettingsReader read)
    {
        var settings = new BalanceSettings(
            read.Int("balance.threshold-percent", 10, 1_000) / 100.0,
            read.Duration("balance.pause"),
            read.Int("balance.requests-per-second-min", 1, int.MaxValue),
            read.Bytes("balance.bytes-min", 1 << 20, 1L << 50));
        return read.Switch("balance.enabled") ? settings : null;
    }

    public static StoreLimits Limits(SettingsReader read) => new(
        (int)read.Bytes("limits.key-bytes-max", 1, 4_096), (int)read.Bytes("limits.value-bytes-max", 0, 1_048_576))
    {
        Hashing = Hashing(read),
    };

    public static ReplicaOptions Raft(SettingsReader read) => new()
    {
        Self = new ReplicaId(0),
        HeartbeatTicks = read.Int("raft.heartbeat-ticks", 1, 1_000),
        ElectionTicksMin = read.Int("raft.election-ticks-min", 2, 100_000),
        ElectionTicksMax = read.Int("raft.election-ticks-max", 2, 100_000),
        Lease = Lease(read),
        QuiesceAfterTicks = SleepTicks(read),
        QuiescentTicksMax = SleepingTicksMax,
    };

    public static HandOffOptions HandOff(SettingsReader read) => new()
    {
        CopiesMax = read.Int("hand-off.copies-max", 1, 1_000),
        AnnouncedBytesPerSecond = read.Bytes("hand-off.ahead-bytes-per-second", 64 * 1_024, 1L << 40),
        AnnouncedRest = read.Int("hand-off.ahead-rest", 0, 1_000),
        AnnouncedTimeMax = read.Duration("hand-off.ahead-time-max"),
        CloseEntriesMax = read.Int("hand-off.close-entries-max", 1, 1_000_000),
    };

    public static CompactionOptions Compaction(SettingsReader read) => new()
    {
        EntriesMin = read.Int("replica.compaction.entries-min", 1, 100_000_000),
        BytesMin = read.Bytes("replica.compaction.bytes-min", 1_024, 1L << 34),
        TailEntriesMax = read.Int("replica.compaction.tail-entries-max", 0, 100_000_000),
        TailBytesMax = read.Bytes("replica.compaction.tail-bytes-max", 0, 1L << 34),
        TailBytesMin = read.Bytes("replica.compaction.tail-bytes-min", 0, 1L << 34),
        HeldBytesMax = read.Bytes("replica.compaction.held-bytes-max", 0, 1L << 40),
    };

    /// <summary>With one memory for all replicas: they share these options.</summary>
    public static OrderedStoreOptions Store(SettingsReader read, MemoryPlan plan)
    {
        long? given = read.Text("store.memtable-bytes-max") == "auto"
            ? null
            : read.Bytes("store.memtable-bytes-max", 64 * 1024, 1L << 32);
        var tableBytes = given ?? AutoTableBytes;
        var nodeBytes = read.Text("store.node-memtable-bytes-max") == "auto"
            ? Math.Max(tableBytes, Math.Min(plan.Memtables, AutoMemtableBytesMax))
            : read.Bytes("store.node-memtable-bytes-max", 64 * 1024, 1L << 40);
        var cacheBytes = read.Text("store.node-cache-bytes-max") == "auto"
            ? Math.Min(plan.PageCache, AutoCacheBytesMax)
            : read.Bytes("store.node-cache-bytes-max", 1 << 20, 1L << 40);
        if (nodeBytes < tableBytes)
        {
            throw new SettingsException(
                read.Path("store.node-memtable-bytes-max"), $"({nodeBytes}) must not be below store.memtable-bytes-max ({tableBytes})");
        }

        TimeSpan? age = read.Text("store.memtable-age") == "auto" ? null : read.Duration("store.memtable-age");
        return new OrderedStoreOptions
        {
            MemtableBytesMax = tableBytes,
            RocksDbMemtableBytesMax =
                given ?? Math.Clamp(nodeBytes / TablesOfNode, tableBytes, AutoRocksDbTableBytesMax),
            MemtableAgeMax = age ?? AutoMemtableAge,
            RocksDbMemtableAgeMax = age ?? AutoRocksDbMemtableAge,
            LongSnapshotWalBytesMax = read.Bytes("store.long-snapshot-wal-bytes-max", 1 << 20, 1L << 40),
            Memory = new StoreMemory(nodeBytes, cacheBytes),
        };
    }

    /// <returns>0 for never.</returns>
    private static int SleepTicks(SettingsReader read)
    {
        const string setting = "raft.sleep-after";
        var after = read.OneOf(setting, "auto, off or a duration such as 2s", text => text switch
        {
            "off" => TimeSpan.Zero,
            "auto" => AutoSleepAfter,
            _ => read.Duration(setting),
        });
        return int.CreateSaturating(Math.Ceiling(after / read.Duration("raft.tick")));
    }

    private static KeyHashing Hashing(SettingsReader read) => read.Text("limits.hashing").ToLowerInvariant() switch
    {
        "tag" => KeyHashing.Tag,
        "whole-key" => KeyHashing.WholeKey,
        var other => throw new SettingsException(
            read.Path("limits.hashing"), $"must be tag or whole-key, but is '{other}'"),
    };

    /// <summary>A promise is as long as the shortest election timeout.</summary>
    private static LeaseOptions? Lease(SettingsReader read)
    {
        const string drift = "raft.lease-clock-drift-percent-max";
        return read.Text(drift) == "off"
            ? null
            : new LeaseOptions(
                (long)(read.Int("raft.election-ticks-min", 2, 100_000) * read.Duration("raft.tick").TotalMilliseconds), read.Int(drift, 0, 50));
    }
}
