using ShardedKv.Core.Store;

namespace ShardedKv.Core.Integrity;

/// <summary>The hashes of large rows that were written lately. Taking such a row out of a sum needs no more than this, while reading it back takes longer than all else that its
/// successor's entry does.</summary>
/// <remarks>A large row that was altered beside the log shows in a scan as every other does, but no longer once it is overwritten within this process's life.</remarks>
internal sealed class LargeRowHashes
{
    private const int RowBytesMin = 16 * 1024;

    /// <summary>Of each half: the older one is let go when the newer is full.</summary>
    private const int RowsMax = 512;

    private Dictionary<byte[], (ulong Hash, int Bytes)> newer = new(StoreKeyComparer.Instance);
    private Dictionary<byte[], (ulong Hash, int Bytes)> older = new(StoreKeyComparer.Instance);

    /// <summary>The row that a batch overwrites or deletes, if it is known; it is not from then on.</summary>
    public bool TryRemove(byte[] key, out (ulong Hash, int Bytes) row) =>
        newer.Remove(key, out row) || older.Remove(key, out row);

    public void Add(byte[] key, ReadOnlySpan<byte> row, ulong hash)
    {
        if (row.Length < RowBytesMin)
        {
            return;
        }

        if (newer.Count == RowsMax)
        {
            (newer, older) = (older, newer);
            newer.Clear();
        }

        newer[key] = (hash, row.Length);
    }

    /// <summary>Ranges were deleted without their rows being read.</summary>
    public void Clear()
    {
        newer.Clear();
        older.Clear();
    }
}
