using ShardedKv.Core.Sessions;
using ShardedKv.Core.Store;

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
/// <param name="prefix">The shard's <see cref="StoreKeys.ValuePrefix"/>.</param>
/// <param name="first">The user's key of the first row.</param>
/// <param name="last">The user's key of the last row.</param>
internal abstract class SortedRun(byte[] prefix, ReadOnlySpan<byte> first, ReadOnlySpan<byte> last)
{
    public byte[] Prefix => prefix;

    /// <summary>The smallest range that contains the stored keys of all rows.</summary>
    public StoreRange Range { get; } = new([.. prefix, .. first], [.. prefix, .. last, 0]);

    /// <summary>The number of rows, which is at least one.</summary>
    public abstract int Count { get; }

    /// <summary>The size of the stored keys and rows.</summary>
    public long Bytes => field > 0 ? field : field = Measure();

    /// <summary>The user's key of a row.</summary>
    public abstract ReadOnlySpan<byte> KeyAt(int place);

    /// <summary>The length of <see cref="RowAt(int)"/>.</summary>
    public abstract int RowBytesAt(int place);

    public abstract LogTime? ExpiryAt(int place);

    /// <summary>Returns a row as <see cref="ValueRow"/> encodes it.</summary>
    /// <param name="buffer">Holds the result if the row has to be put together, and grows if it is too small.</param>
    public abstract ReadOnlySpan<byte> RowAt(int place, ref byte[] buffer);

    /// <summary>Returns a copy of a row.</summary>
    public byte[] RowAt(int place)
    {
        byte[] buffer = [];
        var row = RowAt(place, ref buffer);
        return row.Length == buffer.Length ? buffer : row.ToArray();
    }

    public byte[] StoredKeyAt(int place) => StoreKeys.Value(prefix, KeyAt(place));

    /// <param name="buffer">Holds the result, and grows if it is too small.</param>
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

    protected static Span<byte> Room(ref byte[] buffer, int bytes)
    {
        if (buffer.Length < bytes)
        {
            buffer = new byte[Math.Max(bytes, 2 * buffer.Length)];
        }

        return buffer.AsSpan(0, bytes);
    }

    private long Measure()
    {
        var bytes = (long)prefix.Length * Count;
        for (var place = 0; place < Count; place++)
        {
            bytes += KeyAt(place).Length + RowBytesAt(place);
        }

        return bytes;
    }
}
