using ShardedKv.Engine.Store;
using ShardedKv.Raft;

namespace ShardedKv.Simulation.Nodes;

/// <summary>A store of which one row is not in memory.</summary>
/// <param name="missing">The lookup that misses, counted from 1.</param>
internal sealed class PartlyResident(IStoreSnapshot store, long missing) : IResidentSnapshot
{
    private long _lookups;

    public LogPosition Applied => store.Applied;

    public bool IsIncomplete { get; private set; }

    public bool TryGet(ReadOnlySpan<byte> key, out ReadOnlyMemory<byte> value)
    {
        value = default;
        var misses = ++_lookups == missing;
        IsIncomplete |= misses;
        return !misses && store.TryGet(key, out value);
    }

    public IEnumerable<KeyValuePair<ReadOnlyMemory<byte>, ReadOnlyMemory<byte>>> Scan(
        ReadOnlyMemory<byte> first, ReadOnlyMemory<byte> end) =>
        throw new InvariantException("a read from memory does not scan");

    public void Dispose()
    {
    }
}
