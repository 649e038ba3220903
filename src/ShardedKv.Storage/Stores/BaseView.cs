using ShardedKv.Engine.Store;
using ShardedKv.Raft;
using ShardedKv.Storage.Memory;

namespace ShardedKv.Storage.Stores;

/// <summary>The durable rows as of one flush, shared by all snapshots of that time. It counts its users, and ends with
/// the last of them, so a snapshot costs no call into the engine.</summary>
/// <param name="deleted">Ranges whose rows are still on disk, but must not be shown.</param>
internal abstract class BaseView(StoreEngine engine, LogPosition applied, KeyRanges deleted)
{
    private int users = 1;
    private int longUsers;

    public StoreEngine Engine => engine;

    public LogPosition Applied => applied;

    /// <summary>What reads must pass over: <see cref="Get"/> and <see cref="ReadPage"/> see the disk as it is.</summary>
    public KeyRanges Deleted => deleted;

    /// <summary>Null if the engine does not keep them, and the shards have to be counted.</summary>
    public virtual ShardTotals? Sizes => null;

    /// <summary>Somebody reads a large part of the store from it.</summary>
    public bool IsReadAtLength => Volatile.Read(ref longUsers) > 0;

    /// <summary>A read is under way.</summary>
    public abstract bool IsRead { get; }

    protected int Users => Volatile.Read(ref users);

    /// <param name="isLong">See <see cref="IsReadAtLength"/>.</param>
    /// <returns>False when the view has ended: a newer one stands.</returns>
    public bool TryEnter(bool isLong)
    {
        var seen = Volatile.Read(ref users);
        while (seen > 0)
        {
            var before = Interlocked.CompareExchange(ref users, seen + 1, seen);
            if (before == seen)
            {
                Interlocked.Add(ref longUsers, isLong ? 1 : 0);
                return true;
            }

            seen = before;
        }

        return false;
    }

    /// <param name="isLong">As it was entered.</param>
    public void Leave(bool isLong = false)
    {
        Interlocked.Add(ref longUsers, isLong ? -1 : 0);
        if (Interlocked.Decrement(ref users) == 0)
        {
            End();
        }
    }

    /// <returns>A copy of the value, or null.</returns>
    public abstract byte[]? Get(ReadOnlySpan<byte> key);

    /// <summary>As <see cref="Get"/>, for a caller that caches the row itself.</summary>
    public virtual byte[]? GetToCache(ReadOnlySpan<byte> key) => Get(key);

    /// <summary>As <see cref="Get"/>, but without waiting for the disk. The caller need not have entered.</summary>
    /// <returns>False if the engine's cache cannot tell, or the row is longer than <paramref name="bytesMax"/>.
    /// </returns>
    public virtual bool TryGetCached(ReadOnlySpan<byte> key, int bytesMax, out byte[]? row)
    {
        row = null;
        return false;
    }

    /// <summary>As <see cref="Get"/> for each of the keys.</summary>
    public virtual void GetEach(List<byte[]> keys, RowFound found)
    {
        foreach (var key in keys)
        {
            if (Get(key) is { } row)
            {
                found(key, row);
            }
        }
    }

    /// <summary>Adds copies of the next rows of [first, end), bounded in bytes too.</summary>
    /// <param name="excludesFirst">The range begins after <paramref name="first"/>.</param>
    /// <param name="valueBytesMax">A longer value may be cut, to this length or to <see cref="IListsRows.HeadBytes"/>.
    /// </param>
    /// <returns>Whether there may be more rows.</returns>
    public abstract bool ReadPage(
        ReadOnlySpan<byte> first, bool excludesFirst, ReadOnlySpan<byte> end, int rowsMax,
        List<KeyValuePair<byte[], byte[]>> rows, int valueBytesMax);

    /// <summary>The same from the last row below <paramref name="end"/> downwards.</summary>
    public abstract bool ReadPageBelow(
        ReadOnlySpan<byte> first, ReadOnlySpan<byte> end, int rowsMax, List<KeyValuePair<byte[], byte[]>> rows,
        int valueBytesMax);

    /// <summary>About what is in a range, rows of <see cref="Deleted"/> included.</summary>
    public abstract RangeSize SampledSize(ReadOnlySpan<byte> first, ReadOnlySpan<byte> end);

    /// <summary>Counts the first rows of [first, end) exactly.</summary>
    /// <returns>Their size, and the key at which to go on; null when the range has ended.</returns>
    public abstract (RangeSize Size, byte[]? Next) Count(ReadOnlySpan<byte> first, ReadOnlySpan<byte> end, int rowsMax);

    /// <summary>Called once, by whoever leaves last.</summary>
    protected abstract void End();
}
