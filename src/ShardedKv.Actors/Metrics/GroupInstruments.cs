using System.Diagnostics.Metrics;
using ShardedKv.Raft;
using ShardedKv.Storage.Stores;

namespace ShardedKv.Actors.Metrics;

/// <summary>The instruments that have a measurement for each group with a replica here, tagged with it.</summary>
internal static class GroupInstruments
{
    public static void Create(Meter meter, Func<IEnumerable<(GroupId Group, GroupCounters Counters)>> groups)
    {
        var node = NodeMeter.TagOf(meter);
        Measure(
            "shardedkv.group.has.leader", "{group}",
            "1 if this node's replica knows the leader of its group, otherwise 0",
            t => Flag(t.Leader, LeaderSeen.Other));
        Measure(
            "shardedkv.group.leads", "{group}",
            "1 if this node's replica is the leader of its group, otherwise 0", t => Flag(t.Leader, LeaderSeen.Here));
        Measure(
            "shardedkv.group.sleeping", "{group}",
            "1 if this node's replica sleeps because its group is idle, otherwise 0", t => t.IsSleeping ? 1 : 0);
        Count(
            "shardedkv.group.leader.changes", "{change}",
            "Number of leader changes seen by this node's replica", t => t.LeaderChanges);
        Count("shardedkv.replica.restarts", "{restart}", "Number of times the replica was restarted", t => t.Restarts);
        Count(
            "shardedkv.entries.applied", "{entry}", "Number of log entries that the replica has applied",
            t => t.EntriesApplied);
        Count(
            "shardedkv.store.rows.read", "{row}", "Number of rows that were looked up to apply log entries",
            t => t.RowsRead);
        Count(
            "shardedkv.store.rows.written", "{row}", "Number of rows that log entries have written or deleted",
            t => t.RowsWritten);
        Count(
            "shardedkv.stores.withdrawn", "{store}",
            "Number of times the replica's store was found damaged or altered and was withdrawn to be fetched again",
            t => t.StoresWithdrawn);
        Count(
            "shardedkv.snapshots.made", "{snapshot}",
            "Number of snapshots that this replica created for other replicas", t => t.SnapshotsMade);
        Count(
            "shardedkv.snapshots.fetched", "{snapshot}",
            "Number of snapshots that this replica fetched and installed", t => t.SnapshotsFetched);
        Count("shardedkv.scrub.passes", "{pass}", "Number of completed scrub passes", t => t.ScrubPasses);
        Count("shardedkv.scrub.read", "By", "Bytes of keys and values read by the scrub", t => t.ScrubBytes);
        Count(
            "shardedkv.scrub.findings", "{finding}",
            "Number of scrub passes that found damaged or altered rows", t => t.ScrubFindings);
        Measure(
            "shardedkv.scrub.progress", "1",
            "Progress of the current or last scrub pass, from 0 to 1", t => t.ScrubFraction);
        Measure(
            "shardedkv.scrub.last.pass.timestamp", "s", "End of the last completed scrub pass, as Unix time",
            t => t.ScrubbedAt is > 0 and var at ? at / 1000.0 : null);
        Measure(
            "shardedkv.shards.arriving", "{shard}",
            "Number of shards being copied to the group that this replica leads", t => t.Copies.Length);
        Measure(
            "shardedkv.shards.arriving.copied", "By",
            "Bytes copied so far of the shards that are moving to the group", t => t.Copies.Sum(copy => copy.Bytes));
        Measure("shardedkv.store.size", "By", "Size of the store's files", t => Of(t)?.FileBytes);
        Measure("shardedkv.store.wal.size", "By", "Size of a SQLite store's write-ahead log", t => Of(t)?.WalBytes);
        Measure(
            "shardedkv.store.rocksdb", "{store}", "1 if the store is kept in RocksDB, and 0 if it is kept in SQLite",
            t => Of(t) is { } store ? store.IsRocksDb ? 1 : 0 : null);
        meter.CreateObservableCounter(
            "shardedkv.store.flushes", () => groups().Select(g => (g.Group, Status: Of(g.Counters))).Where(g => g.Status is not null)
                .Select(g => new Measurement<long>(g.Status!.Flushes, Tag(g.Group), node)),
            "{flush}", "Number of memtables flushed to disk since the store was opened");

        void Count(string name, string unit, string description, Func<GroupCounters, GroupCounter> tally) => meter.CreateObservableCounter(
            name, () => groups().Select(g => new Measurement<long>(tally(g.Counters).Value, Tag(g.Group), node)), unit, description);

        void Measure(string name, string unit, string description, Func<GroupCounters, double?> value) => meter.CreateObservableGauge(
            name,
            () => groups().Select(g => (g.Group, Value: value(g.Counters))).Where(g => g.Value is not null)
                .Select(g => new Measurement<double>(g.Value!.Value, Tag(g.Group), node)),
            unit,
            description);
    }

    private static KeyValuePair<string, object?> Tag(GroupId group) => new("group", group.ToString());

    private static double? Flag(LeaderSeen? seen, LeaderSeen least) => seen is null ? null : seen >= least ? 1 : 0;

    private static StoreStatus? Of(GroupCounters tallies) => tallies.Store?.Invoke();
}
