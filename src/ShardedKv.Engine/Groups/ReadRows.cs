using ShardedKv.Core.Store;
using ShardedKv.Engine.Store;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Groups;

/// <summary>A store as an entry found it, with the small rows that the entry's commands have read: the hashes and the times of keys ask for most of them again, and a look into the
/// store costs more than all else that is done with a row.</summary>
internal sealed class ReadRows(IStoreSnapshot store) : IStoreSnapshot, IReadsManyKeys
{
    /// <summary>Longer rows are read again: an entry may name a thousand of them.</summary>
    private const int RowBytesMax = 4096;

    private readonly Dictionary<byte[], ReadOnlyMemory<byte>?> rows = new(StoreKeyComparer.Instance);

    public LogPosition Applied => store.Applied;

    /// <summary>For a key that will be asked for again.</summary>
    public bool TryRead(byte[] key, out ReadOnlyMemory<byte> value)
    {
        if (TryRecall(key, out var known))
        {
            value = known.GetValueOrDefault();
            return known is not null;
        }

        var isThere = store.TryGet(key, out value);
        if (!isThere || value.Length <= RowBytesMax)
        {
            // A plain null would be an empty row.
            rows[key] = isThere ? value : default(ReadOnlyMemory<byte>?);
        }

        return isThere;
    }

    public bool TryGetPopular(ReadOnlySpan<byte> key, out ReadOnlyMemory<byte> value) =>
        IListsRows.TryGetPopular(store, key, out value);

    /// <summary>What the store is known to have.</summary>
    /// <param name="value">Null if it has no such row.</param>
    public void Know(byte[] key, ReadOnlyMemory<byte>? value) => rows[key] = value;

    public bool TryGet(ReadOnlySpan<byte> key, out ReadOnlyMemory<byte> value)
    {
        if (!TryRecall(key, out var known))
        {
            return store.TryGet(key, out value);
        }

        value = known.GetValueOrDefault();
        return known is not null;
    }

    public void Read(List<byte[]> keys, RowFound found)
    {
        if (rows.Count > 0)
        {
            Recall(keys, found);
        }

        IReadsManyKeys.Read(store, keys, found);
    }

    public IEnumerable<KeyValuePair<ReadOnlyMemory<byte>, ReadOnlyMemory<byte>>> Scan(ReadOnlyMemory<byte> first, ReadOnlyMemory<byte> end) => store.Scan(first, end);

    public IEnumerable<KeyValuePair<ReadOnlyMemory<byte>, ReadOnlyMemory<byte>>> Scan(
        ReadOnlyMemory<byte> first, ReadOnlyMemory<byte> end, bool descending, int valueBytesMax = int.MaxValue) => store.Scan(first, end, descending, valueBytesMax);

    public void Dispose() => store.Dispose();

    /// <summary>Takes the keys that are known out of the list.</summary>
    private void Recall(List<byte[]> keys, RowFound found)
    {
        keys.RemoveAll(key =>
        {
            var isKnown = TryRecall(key, out var known);
            if (known is { } row)
            {
                found(key, row.Span);
            }

            return isKnown;
        });
    }

    private bool TryRecall(ReadOnlySpan<byte> key, out ReadOnlyMemory<byte>? row)
    {
        row = null;
        return rows.Count > 0 && rows.GetAlternateLookup<ReadOnlySpan<byte>>().TryGetValue(key, out row);
    }
}
