using System.Collections.Immutable;
using ShardedKv.Engine.Store;
using ShardedKv.Raft;

namespace ShardedKv.TestKit.Regions;

/// <summary>An ordered store that is gone with its process: what it holds counts as durable at once.</summary>
internal sealed class MemoryStore : IOrderedStore
{
    private volatile StoreSnapshot _newest = new(LogPosition.Zero, ImmutableSortedDictionary.Create<byte[], ReadOnlyMemory<byte>>(StoreKeyComparer.Instance));

    public LogPosition Applied => _newest.Applied;

    public LogPosition Durable => _newest.Applied;

    public IStoreSnapshot Snapshot() => _newest;

    public void Write(StoreBatch batch)
    {
        var rows = _newest.Rows.ToBuilder();
        foreach (var range in batch.DeletedRanges)
        {
            rows.RemoveRange(_newest.Rows.Keys.Where(key => range.Contains(key)));
        }

        foreach (var write in batch)
        {
            if (write.Value is { } value)
            {
                rows[write.Key] = value;
            }
            else
            {
                rows.Remove(write.Key);
            }
        }

        _newest = new StoreSnapshot(batch.Applied, rows.ToImmutable());
    }

    /// <summary>Exact.</summary>
    public RangeSize ApproximateSize(ReadOnlyMemory<byte> first, ReadOnlyMemory<byte> end)
    {
        var rows = _newest.Scan(first, end).ToArray();
        return new RangeSize(rows.Length, rows.Sum(row => (long)row.Key.Length + row.Value.Length));
    }

    public void Dispose()
    {
    }

    private sealed record StoreSnapshot(LogPosition Applied, ImmutableSortedDictionary<byte[], ReadOnlyMemory<byte>> Rows) : IStoreSnapshot
    {
        public bool TryGet(ReadOnlySpan<byte> key, out ReadOnlyMemory<byte> value) => Rows.TryGetValue(key.ToArray(), out value);

        public IEnumerable<KeyValuePair<ReadOnlyMemory<byte>, ReadOnlyMemory<byte>>> Scan(ReadOnlyMemory<byte> first, ReadOnlyMemory<byte> end) => Rows
            .SkipWhile(row => row.Key.AsSpan().SequenceCompareTo(first.Span) < 0)
            .TakeWhile(row => row.Key.AsSpan().SequenceCompareTo(end.Span) < 0)
            .Select(row => KeyValuePair.Create<ReadOnlyMemory<byte>, ReadOnlyMemory<byte>>(row.Key, row.Value));

        public void Dispose()
        {
        }
    }
}
