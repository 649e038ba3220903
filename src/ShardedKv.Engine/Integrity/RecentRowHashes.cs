using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using ShardedKv.Core.Store;

namespace ShardedKv.Engine.Integrity;

/// <summary>The hashes of rows that were written lately, where reading the row back would cost much: large rows, and
/// the records and sessions that every entry rewrites. Taking a row out of a sum needs no more than this.</summary>
/// <remarks>If such a row is altered beside the log, a scan shows that until the row is overwritten.</remarks>
internal sealed class RecentRowHashes
{
    private const int LargeRowBytesMin = 16 * 1024;

    /// <summary>Of each half: the older one is let go when the newer is full.</summary>
    private const int RowsMax = 512;

    private Dictionary<byte[], KnownRow> newer = new(StoreKeyComparer.Instance);
    private Dictionary<byte[], KnownRow> older = new(StoreKeyComparer.Instance);

    /// <summary>Notes a write.</summary>
    /// <param name="row">Null if the key is deleted.</param>
    /// <returns>The row that it replaces; null if that is not known.</returns>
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

    /// <summary>Ranges were deleted without their rows being read.</summary>
    public void Clear()
    {
        newer.Clear();
        older.Clear();
    }
}

internal readonly record struct KnownRow(ulong Hash, int Bytes);
