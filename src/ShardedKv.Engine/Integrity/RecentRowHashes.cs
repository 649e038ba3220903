using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using ShardedKv.Engine.Store;

namespace ShardedKv.Engine.Integrity;

/// <summary>Caches the hashes of recently written rows that would be costly to read back: large rows, and the records
/// and sessions that every entry rewrites. The hash is enough to subtract a replaced row from its section's
/// sum.</summary>
/// <remarks>If such a row is corrupted in the store, a scan detects that only until the row is overwritten.</remarks>
internal sealed class RecentRowHashes
{
    private const int LargeRowBytesMin = 16 * 1024;

    /// <summary>The capacity of each of the two dictionaries. The older one is discarded when the newer one is
    /// full.</summary>
    private const int RowsMax = 512;

    private Dictionary<byte[], KnownRow> newer = new(StoreKeyComparer.Instance);
    private Dictionary<byte[], KnownRow> older = new(StoreKeyComparer.Instance);

    /// <summary>Records a write, and returns what is cached about the row that it replaces.</summary>
    /// <param name="row">Null if the key is deleted.</param>
    /// <returns>The replaced row, or null if it is not cached.</returns>
    public KnownRow? Exchange(byte[] key, KnownRow? row)
    {
        var isKept = row is { Bytes: var bytes } && (bytes >= LargeRowBytesMin || StoreKeys.IsRewrittenOften(key));
        ref var known = ref CollectionsMarshal.GetValueRefOrNullRef(newer, key);
        if (isKept && !Unsafe.IsNullRef(ref known))
        {
            var replaced = known;
            known = row!.Value;
            return replaced;
        }

        var isKnown = Unsafe.IsNullRef(ref known) ? older.Remove(key, out var before) : newer.Remove(key, out before);
        if (isKept)
        {
            if (newer.Count == RowsMax)
            {
                (newer, older) = (older, newer);
                newer.Clear();
            }

            newer.Add(key, row!.Value);
        }

        return isKnown ? before : null;
    }

    /// <summary>Empties the cache. Call it when a range is deleted without its rows being read.</summary>
    public void Clear()
    {
        newer.Clear();
        older.Clear();
    }
}

/// <summary>The hash of a row, and the length of its value in bytes.</summary>
internal readonly record struct KnownRow(ulong Hash, int Bytes);
