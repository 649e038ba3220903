using ShardedKv.Raft;

namespace ShardedKv.Engine.Store;

/// <summary>Stores one replica's data as an ordered map from bytes to bytes. Keys are ordered as unsigned
/// bytes.</summary>
/// <remarks>Each write is an atomic batch that advances the store to a later log position. There is only one writer,
/// but any thread may take snapshots. A crash may lose the newest batches, but always leaves a prefix of them that
/// reaches at least <see cref="Durable"/>.</remarks>
internal interface IOrderedStore : IDisposable
{
    /// <summary>The log position of the newest visible batch.</summary>
    LogPosition Applied { get; }

    /// <summary>The log position up to which the batches survive a crash. It advances without any call, and never
    /// exceeds <see cref="Applied"/>.</summary>
    LogPosition Durable { get; }

    /// <summary>Takes a cheap, consistent snapshot. It may run concurrently with <see cref="Write"/>, and the snapshot
    /// does not see later batches.</summary>
    IStoreSnapshot Snapshot();

    /// <summary>Writes a batch atomically, and makes it visible to every snapshot that is taken afterwards. The batch's
    /// position must be above <see cref="Applied"/>. The store keeps the batch's arrays.</summary>
    void Write(StoreBatch batch);

    /// <summary>Estimates the size of the durable rows in [first, end), at a small fraction of the cost of reading
    /// them. For n rows of similar size, two estimates in three have a relative error below 8/sqrt(n): 2.5 % for
    /// 100,000 rows, and 8 % for 10,000.</summary>
    RangeSize ApproximateSize(ReadOnlyMemory<byte> first, ReadOnlyMemory<byte> end);
}

/// <summary>A read-only view of the store as it was at <see cref="Applied"/>. Any number of threads may read
/// it.</summary>
internal interface IStoreSnapshot : IDisposable
{
    LogPosition Applied { get; }

    bool TryGet(ReadOnlySpan<byte> key, out ReadOnlyMemory<byte> value);

    /// <summary>Lists the rows in [first, end) in key order. The sequence is lazy, and is valid only until the snapshot
    /// is disposed.</summary>
    IEnumerable<KeyValuePair<ReadOnlyMemory<byte>, ReadOnlyMemory<byte>>> Scan(
        ReadOnlyMemory<byte> first, ReadOnlyMemory<byte> end);

    /// <summary>Lists the rows in [first, end) in either direction, and truncates long values.</summary>
    /// <param name="descending">True for reverse key order, from below <paramref name="end"/> down to
    /// <paramref name="first"/>.</param>
    /// <param name="valueBytesMax">Longer values are truncated to this length. The rest of a large value is not even
    /// read.</param>
    IEnumerable<KeyValuePair<ReadOnlyMemory<byte>, ReadOnlyMemory<byte>>> Scan(
        ReadOnlyMemory<byte> first, ReadOnlyMemory<byte> end, bool descending, int valueBytesMax = int.MaxValue)
    {
        // This default is good enough for stores in memory.
        var rows = descending ? Scan(first, end).Reverse() : Scan(first, end);
        return rows.Select(row => row.Value.Length <= valueBytesMax ? row : new(row.Key, row.Value[..valueBytesMax]));
    }
}
