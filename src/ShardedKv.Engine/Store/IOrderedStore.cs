using ShardedKv.Raft;

namespace ShardedKv.Core.Store;

/// <summary>One replica's data: an ordered map from bytes to bytes that moves from log position to log position. Keys are ordered
/// as unsigned bytes. One writer; snapshots from any thread.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public interface IOrderedStore : IDisposable
{
    /// <summary>Position of the newest visible batch.</summary>
    LogPosition Applied { get; }

    /// <summary>Position that a crash keeps: a prefix of the batches. Rises by itself, at or below <see cref="Applied"/>.</summary>
    LogPosition Durable { get; }

    /// <summary>Cheap and consistent; concurrent with <see cref="Write"/>, whose later batches it does not see.</summary>
    IStoreSnapshot Snapshot();

    /// <summary>Atomic, and visible to every snapshot taken afterwards. The batch's position is above <see cref="Applied"/>. The
    /// store keeps the batch's arrays.</summary>
    void Write(StoreBatch batch);

    /// <summary>About how much is in [first, end), at a cost of a small fraction of reading it. Of what is durable. Of n rows alike in
    /// size, two estimates in three are within 8/sqrt(n) of the truth: 2.5 % of 100,000 rows, 8 % of 10,000.</summary>
    RangeSize ApproximateSize(ReadOnlyMemory<byte> first, ReadOnlyMemory<byte> end);
}

/// <summary>The store as it was at <see cref="Applied"/>. Any number of threads may read it.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public interface IStoreSnapshot : IDisposable
{
    LogPosition Applied { get; }

    bool TryGet(ReadOnlySpan<byte> key, out ReadOnlyMemory<byte> value);

    /// <summary>In key order, [first, end). Lazy; ends with the snapshot.</summary>
    IEnumerable<KeyValuePair<ReadOnlyMemory<byte>, ReadOnlyMemory<byte>>> Scan(
        ReadOnlyMemory<byte> first, ReadOnlyMemory<byte> end);

    /// <summary>The same from either end, with no more of each value than is asked for.</summary>
    /// <param name="descending">In the reverse order of keys, from below <paramref name="end"/> down to <paramref name="first"/>.</param>
    /// <param name="valueBytesMax">The rest of a longer value is left out, and where values are large not even read.</param>
    IEnumerable<KeyValuePair<ReadOnlyMemory<byte>, ReadOnlyMemory<byte>>> Scan(
        ReadOnlyMemory<byte> first, ReadOnlyMemory<byte> end, bool descending, int valueBytesMax = int.MaxValue)
    {
        // Stores in memory have nothing to gain from doing better.
        var rows = descending ? Scan(first, end).Reverse() : Scan(first, end);
        return rows.Select(row => row.Value.Length <= valueBytesMax ? row : new(row.Key, row.Value[..valueBytesMax]));
    }
}
