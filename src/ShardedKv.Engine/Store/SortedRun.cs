using System.Runtime.CompilerServices;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Wire;

namespace ShardedKv.Engine.Store;

/// <summary>New values of one shard in key order, in a range of keys that has no rows yet. This is the bulk path, which
/// restores and shard moves use. A run is immutable, and any thread may read it.</summary>
/// <remarks>
/// <para>The rows stay where they arrived, in the bytes of their log entry. Nothing looks up the rows that they might
/// replace, and they enter no memtable. A RocksDB store writes them straight to table files, which it verifies and
/// ingests in one step, normally into its last level. Any other store takes them as ordinary writes. The content of the
/// store is the same either way, so each replica decides for itself and no feature level is needed.</para>
/// <para>CockroachDB and TiKV send finished table files beside the log. Here the log still carries the rows, because
/// writing it is at most a tenth of the work. In return, a replica has synced the rows before it acknowledges them, and
/// Raft itself handles elections, slow replicas, read-only nodes and relays, without files to fetch or clean up.</para>
/// </remarks>
internal sealed class SortedRun
{
    private readonly byte[] prefix;
    private readonly PackedRows rows;

    // The rows of a moving shard are stored as they come, and their keys begin with the byte for their kind. Those of a
    // restore are bare keys and values, whose times to live count from this time.
    private readonly LogTime? restoredAt;
    private readonly int keyStart;

    private SortedRun(byte[] prefix, PackedRows rows, LogTime? restoredAt)
    {
        (this.prefix, this.rows, this.restoredAt, keyStart) = (prefix, rows, restoredAt, restoredAt is null ? 1 : 0);
        Range = new([.. prefix, .. KeyAt(0)], [.. prefix, .. KeyAt(Count - 1), 0]);
        var headerBytes = restoredAt is null ? 0 : ValueRow.HeaderBytesFor(Count, rows.ExpiringCount);
        Bytes = ((long)(prefix.Length - keyStart) * Count) + headerBytes + rows.PayloadBytes;
    }

    /// <summary>The shard's <see cref="StoreKeys.ValuePrefix"/>.</summary>
    public byte[] Prefix => prefix;

    /// <summary>The smallest range that contains the stored keys of all rows.</summary>
    public StoreRange Range { get; }

    /// <summary>The number of rows, which is at least one.</summary>
    public int Count => rows.Count;

    /// <summary>The size of the stored keys and rows.</summary>
    public long Bytes { get; }

    /// <summary>No row is longer than this.</summary>
    public int RowBytesMax => ValueRow.HeaderBytesMax + rows.ValueBytesMax;

    /// <param name="rows">At least one row of a backup.</param>
    /// <param name="time">The shard's time.</param>
    /// <returns>Null if the keys do not ascend.</returns>
    public static SortedRun? OfRestore(byte[] prefix, PackedRows rows, LogTime time) =>
        rows.KeysAscend() ? new SortedRun(prefix, rows, time) : null;

    /// <param name="values">At least one value of a moving shard, in key order and without deletions.</param>
    public static SortedRun OfMove(byte[] prefix, PackedRows values) => new(prefix, values, restoredAt: null);

    /// <summary>The user's key of a row.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public ReadOnlySpan<byte> KeyAt(int place) => rows.KeyAt(place)[keyStart..];

    /// <summary>The length of <see cref="RowAt(int)"/>.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public int RowBytesAt(int place) =>
        rows[place].ValueLength + (restoredAt is null ? 0 : ValueRow.HeaderBytesFor(ExpiryAt(place)));

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public LogTime? ExpiryAt(int place) => restoredAt is not { } time ? ValueRow.ExpiryIn(rows.ValueAt(place))
        : rows[place].Expiry == 0 ? null
        : time.After(rows[place].Expiry);

    /// <summary>Returns a row as <see cref="ValueRow"/> encodes it.</summary>
    /// <param name="buffer">Holds the result if the row has to be put together, and grows if it is too small.</param>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    public ReadOnlySpan<byte> RowAt(int place, ref byte[] buffer)
    {
        if (restoredAt is null)
        {
            return rows.ValueAt(place);
        }

        var row = Room(ref buffer, RowBytesAt(place));
        rows.ValueAt(place).CopyTo(row[ValueRow.WriteHeader(row, new Revision(rows[place].Number), ExpiryAt(place))..]);
        return row;
    }

    /// <summary>Returns a copy of a row.</summary>
    public byte[] RowAt(int place)
    {
        byte[] buffer = [];
        var row = RowAt(place, ref buffer);
        return row.Length == buffer.Length ? buffer : row.ToArray();
    }

    public byte[] StoredKeyAt(int place) => StoreKeys.Value(prefix, KeyAt(place));

    /// <param name="buffer">Holds the result, and grows if it is too small.</param>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    public ReadOnlySpan<byte> StoredKeyAt(int place, ref byte[] buffer)
    {
        var key = KeyAt(place);
        var stored = Room(ref buffer, prefix.Length + key.Length);
        prefix.CopyTo(stored);
        key.CopyTo(stored[prefix.Length..]);
        return stored;
    }

    /// <summary>Counts the rows whose stored keys are less than this one.</summary>
    public int CountBelow(ReadOnlySpan<byte> storedKey)
    {
        if (!Range.Contains(storedKey))
        {
            return storedKey.SequenceCompareTo(Range.First) < 0 ? 0 : Count;
        }

        var (low, high) = (0, Count);
        while (low < high)
        {
            var middle = (low + high) >>> 1;
            (low, high) = KeyAt(middle).SequenceCompareTo(storedKey[prefix.Length..]) < 0
                ? (middle + 1, high)
                : (low, middle);
        }

        return low;
    }

    /// <returns>The place of the row with this stored key, or null if there is none.</returns>
    public int? Find(ReadOnlySpan<byte> storedKey) =>
        Range.Contains(storedKey) && CountBelow(storedKey) is var place
        && KeyAt(place).SequenceEqual(storedKey[prefix.Length..])
            ? place
            : null;

    /// <summary>Lists the rows as ordinary writes.</summary>
    public IEnumerable<StoreWrite> Writes() =>
        Enumerable.Range(0, Count).Select(place => new StoreWrite(StoredKeyAt(place), RowAt(place)));

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static Span<byte> Room(ref byte[] buffer, int bytes)
    {
        if (buffer.Length < bytes)
        {
            buffer = new byte[Math.Max(bytes, 2 * buffer.Length)];
        }

        return buffer.AsSpan(0, bytes);
    }
}
