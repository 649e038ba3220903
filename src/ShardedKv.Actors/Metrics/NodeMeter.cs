using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using ShardedKv.Engine.Drivers;
using ShardedKv.Raft;
using ShardedKv.Storage.Logs;
using ShardedKv.Storage.Memory;

namespace ShardedKv.Actors.Metrics;

/// <summary>A node's instruments. All but the requests' are observable: what counts is kept where it happens, and read when somebody asks.</summary>
internal sealed class NodeMeter : IDisposable
{
    public const string Name = "ShardedKv";

    private readonly ConcurrentDictionary<GroupId, GroupCounters> _groups = new();
    private int _refused;
    private long _freeBytes = -1;
    private volatile IReadOnlyDictionary<StopCause, int> _down = new Dictionary<StopCause, int>();

    /// <param name="node">The tag of the meter itself and of every measurement.</param>
    /// <param name="memory">Of all stores of the node.</param>
    /// <param name="log">Of the segmented log; null where there is none, or none that is open.</param>
    public NodeMeter(string node, StoreMemory memory, Func<LogStatus?> log)
    {
        Meter = Create(node);
        var tag = TagOf(Meter);
        Meter.CreateObservableGauge(
            "shardedkv.writes.refused", () => new Measurement<int>(Volatile.Read(ref _refused), tag), "{node}",
            "1 if the node's disk has too little free space for writes, otherwise 0");
        Meter.CreateObservableGauge(
            "shardedkv.replicas.down",
            () => _down.Select(end => new Measurement<int>(end.Value, new("reason", end.Key.ToString()), tag)),
            "{replica}",
            "Number of this node's replicas that are not running, by cause");
        Meter.CreateObservableGauge("shardedkv.disk.free", FreeBytes, "By", "Free space on the data directory's disk");
        Meter.CreateObservableGauge(
            "shardedkv.store.memtables", () => new Measurement<long>(memory.MemtableBytes, tag), "By",
            "Memory used by the memtables of all stores");
        Meter.CreateObservableGauge(
            "shardedkv.store.cache", () => new Measurement<long>(memory.BlockCacheBytes, tag), "By",
            "Memory used by the block cache of all RocksDB stores");
        Meter.CreateObservableGauge(
            "shardedkv.store.databases.open", () => new Measurement<int>(memory.OpenDatabases, tag), "{database}",
            "Number of open RocksDB databases; a node with many stores closes those of idle ones");
        Requests = new RequestInstruments(Meter);
        LogInstruments.Create(Meter, log);
        GroupInstruments.Create(Meter, () => _groups.OrderBy(group => group.Key).Select(group => (group.Key, group.Value)));
    }

    public Meter Meter { get; }

    public RequestInstruments Requests { get; }

    public LogLatency Journal { get; } = new();

    /// <summary>The newest <see cref="GroupCounters.WrittenAt"/>.</summary>
    public long WrittenAt => _groups.Aggregate(0L, (newest, group) => Math.Max(newest, group.Value.WrittenAt));

    /// <summary>The same for all lives of a group's replica here. From any thread.</summary>
    public GroupCounters Group(GroupId group) => _groups.GetOrAdd(group, _ => new GroupCounters());

    /// <summary>The group is dissolved.</summary>
    public void Forget(GroupId group) => _groups.TryRemove(group, out _);

    public void Refused(bool refused) => Volatile.Write(ref _refused, refused ? 1 : 0);

    /// <param name="bytes">Null: not known now.</param>
    public void Free(long? bytes) => Volatile.Write(ref _freeBytes, bytes ?? -1);

    public void Down(IReadOnlyDictionary<StopCause, int> byEnd) => _down = byEnd;

    public void Dispose() => Meter.Dispose();

    /// <summary>Without instruments. The caller ends it.</summary>
    public static Meter Create(string node) => new(Name, version: null, tags: [new("node", node)]);

    /// <summary>
    /// Each measurement repeats the meter's tag: OTLP sends a meter's tags with the scope, where queries do not find
    /// them.
    /// </summary>
    /// <param name="meter">Made by <see cref="Create"/>.</param>
    public static KeyValuePair<string, object?> TagOf(Meter meter) => meter.Tags!.Single();

    private IEnumerable<Measurement<long>> FreeBytes() => Volatile.Read(ref _freeBytes) is >= 0 and var bytes ? [new Measurement<long>(bytes, TagOf(Meter))] : [];
}
