using ShardedKv.Engine.Store;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Groups;

/// <summary>Wraps a snapshot of the store before an entry, and caches the small rows that the entry's commands
/// read.</summary>
/// <remarks>The updates of the state hashes and the expiry index read most of these rows again, and a lookup in the
/// store costs more than all other work on a row.</remarks>
internal sealed class CachingSnapshot(IStoreSnapshot store) : IStoreSnapshot, IReadsManyKeys
{
    /// <summary>Longer rows are not cached, because an entry may read a thousand of them.</summary>
    private const int RowBytesMax = 4096;

    private readonly Dictionary<byte[], ReadOnlyMemory<byte>?> rows = new(StoreKeyComparer.Instance);

    public LogPosition Applied => store.Applied;

    /// <summary>How many keys it has looked up in the store.</summary>
    public int Lookups { get; private set; }

    /// <summary>Reads a row and caches the result. Use it for a key that will be read again.</summary>
    public bool TryRead(byte[] key, out ReadOnlyMemory<byte> value)
    {
        if (TryGetCached(key, out var known))
        {
            value = known.GetValueOrDefault();
            return known is not null;
        }

        Lookups++;
        var isThere = store.TryGet(key, out value);
        if (!isThere || value.Length <= RowBytesMax)
        {
            // A plain null would be converted to an empty row instead of a missing one.
            rows[key] = isThere ? value : default(ReadOnlyMemory<byte>?);
        }

        return isThere;
    }

    /// <summary>Looks up keys together, which is faster than the single reads that would follow.</summary>
    public void ReadAhead(List<byte[]> keys)
    {
        keys.RemoveAll(key => !rows.TryAdd(key, null));
        Lookups += keys.Count;
        IReadsManyKeys.Read(store, keys, (key, row) =>
        {
            if (row.Length <= RowBytesMax)
            {
                rows[key] = row.ToArray();
            }
            else
            {
                rows.Remove(key);
            }
        });
    }

    public bool TryGetPopular(ReadOnlySpan<byte> key, out ReadOnlyMemory<byte> value) =>
        IListsRows.TryGetPopular(store, key, out value);

    /// <summary>Caches a row that the caller knows without reading the store.</summary>
    /// <param name="value">The row, or null if the store has no such row.</param>
    public void Cache(byte[] key, ReadOnlyMemory<byte>? value) => rows[key] = value;

    public bool TryGet(ReadOnlySpan<byte> key, out ReadOnlyMemory<byte> value)
    {
        if (!TryGetCached(key, out var known))
        {
            Lookups++;
            return store.TryGet(key, out value);
        }

        value = known.GetValueOrDefault();
        return known is not null;
    }

    public void Read(List<byte[]> keys, RowFound found)
    {
        if (rows.Count > 0)
        {
            ServeCached(keys, found);
        }

        Lookups += keys.Count;
        IReadsManyKeys.Read(store, keys, found);
    }

    public IEnumerable<KeyValuePair<ReadOnlyMemory<byte>, ReadOnlyMemory<byte>>> Scan(
        ReadOnlyMemory<byte> first, ReadOnlyMemory<byte> end) => store.Scan(first, end);

    public IEnumerable<KeyValuePair<ReadOnlyMemory<byte>, ReadOnlyMemory<byte>>> Scan(
        ReadOnlyMemory<byte> first, ReadOnlyMemory<byte> end, bool descending,
        int valueBytesMax = int.MaxValue) => store.Scan(first, end, descending, valueBytesMax);

    public void Dispose() => store.Dispose();

    /// <summary>Answers the cached keys from the cache, and removes them from the list.</summary>
    private void ServeCached(List<byte[]> keys, RowFound found)
    {
        keys.RemoveAll(key =>
        {
            var isKnown = TryGetCached(key, out var known);
            if (known is { } row)
            {
                found(key, row.Span);
            }

            return isKnown;
        });
    }

    private bool TryGetCached(ReadOnlySpan<byte> key, out ReadOnlyMemory<byte>? row)
    {
        row = null;
        return rows.Count > 0 && rows.GetAlternateLookup<ReadOnlySpan<byte>>().TryGetValue(key, out row);
    }
}
