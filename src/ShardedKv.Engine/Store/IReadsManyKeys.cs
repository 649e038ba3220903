namespace ShardedKv.Engine.Store;

/// <summary>Receives a requested row that exists.</summary>
internal delegate void RowFound(byte[] key, ReadOnlySpan<byte> row);

/// <summary>A snapshot that looks up many keys together faster than one after another.</summary>
internal interface IReadsManyKeys
{
    /// <summary>Looks up keys in any snapshot. The rows come in no particular order, and one at a time, because all of
    /// them together may be too large for memory.</summary>
    /// <param name="keys">The callee may change the list.</param>
    static void Read(IStoreSnapshot snapshot, List<byte[]> keys, RowFound found)
    {
        if (snapshot is IReadsManyKeys many)
        {
            many.Read(keys, found);
            return;
        }

        foreach (var key in keys)
        {
            if (snapshot.TryGet(key, out var row))
            {
                found(key, row.Span);
            }
        }
    }

    /// <inheritdoc cref="Read(IStoreSnapshot, List{byte[]}, RowFound)"/>
    void Read(List<byte[]> keys, RowFound found);
}
