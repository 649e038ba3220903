using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Groups;
using ShardedKv.Engine.Store;

namespace ShardedKv.Engine.Expiry;

/// <summary>
/// Writes the values, or the named locks, of one shard generation, and maintains their expiry index. The index has one
/// row for each key with a TTL, ordered by expiry time, so expired keys are found without a full scan.
/// </summary>
/// <remarks>
/// Every write of such a value or lock must go through this class, or the index becomes wrong. The thread that applies
/// log entries calls <see cref="Put"/> and <see cref="Delete"/>, and then <see cref="Flush"/> at the end of each entry.
/// <see cref="ExpiredBy"/> may be called from any thread.
/// <para>The index is derived from the values alone. A copy of a shard therefore omits it, rebuilds it at the target,
/// and has the same hash.</para>
/// <para>Each write reads the row that it replaces, to delete that row's index entry. A shard without expiring keys
/// skips this read. The alternative, to leave stale entries until their time comes, would save the read, but a key that
/// is renewed every second for an hour would then have 3,600 entries.</para>
/// </remarks>
/// <param name="start">A lower bound for the keys of the index rows, or null if the index is empty.</param>
internal sealed class ExpiryRows(byte[] prefix, byte[]? start = null)
{
    /// <summary>The content of every index row.</summary>
    public static readonly byte[] Row = [1];

    // The key of the first index row. While an entry is being applied, it is only a lower bound.
    private volatile byte[]? start = start;
    private bool isFirstGone;

    /// <summary>
    /// The earliest expiry time, in the shard's time, or null if no key expires. While an entry is being applied, it is
    /// only a lower bound.
    /// </summary>
    public LogTime? First => start is { } row ? StoreKeys.ExpiryTimeOf(row) : null;

    /// <summary>
    /// Creates an instance that scans the whole index, for a snapshot whose first index row is unknown.
    /// </summary>
    public static ExpiryRows Whole(byte[] prefix) => new(prefix, prefix);

    /// <summary>
    /// The state in memory, which a caller saves and restores around writes that it may have to undo.
    /// </summary>
    public (byte[]? Start, bool IsFirstGone) Saved
    {
        get => (start, isFirstGone);
        set => (start, isFirstGone) = value;
    }

    public void Load(IStoreSnapshot snapshot)
    {
        foreach (var (key, _) in snapshot.Scan(prefix, StoreKeys.EndOf(prefix)))
        {
            start = key.ToArray();
            return;
        }
    }

    /// <summary>
    /// Lists the keys that have expired by <paramref name="time"/>, oldest first. Any thread may call it, but it can
    /// miss a key that is written concurrently.
    /// </summary>
    /// <param name="time">The shard's time.</param>
    public IEnumerable<Key> ExpiredBy(LogTime time, IStoreSnapshot snapshot)
    {
        // The scan starts at the first live row. While keys are being removed, thousands of tombstones precede that
        // row, and every scan would otherwise step over them one by one.
        var end = StoreKeys.Expiry(prefix, time.After(1), default);
        return start is { } first && first.AsSpan().SequenceCompareTo(end) < 0
            ? snapshot.Scan(first, end).Select(row => Key.Of(StoreKeys.ExpiringKeyOf(row.Key).ToArray()))
            : [];
    }

    /// <summary>Writes a row and updates its entry in the index.</summary>
    /// <param name="stored">The row's key in the store.</param>
    /// <param name="row">The row, in the format of <see cref="ValueRow"/>.</param>
    public void Put(byte[] stored, byte[] row, ApplyScope scope)
    {
        RemoveIndexRow(stored, scope);
        if (ValueRow.ExpiryOf(row) is { } time)
        {
            scope.Batch.Put(AddToIndex(StoreKeys.KeyOf(stored).Span, time), Row);
        }

        scope.Batch.Put(stored, row);
    }

    /// <returns>The key of the index row, which the caller must write.</returns>
    public byte[] AddToIndex(ReadOnlySpan<byte> key, LogTime expiry)
    {
        var added = StoreKeys.Expiry(prefix, expiry, key);
        start = start is { } first && first.AsSpan().SequenceCompareTo(added) < 0 ? first : added;
        return added;
    }

    public void Delete(byte[] stored, ApplyScope scope)
    {
        RemoveIndexRow(stored, scope);
        scope.Batch.Delete(stored);
    }

    /// <summary>Resets the state in memory. Call it when all rows of the generation are dropped.</summary>
    public void Clear() => (start, isFirstGone) = (null, false);

    /// <summary>Finds the new first index row if the old one was deleted. Call it at the end of a log entry.</summary>
    public void Flush(ApplyScope scope)
    {
        if (isFirstGone)
        {
            isFirstGone = false;
            start = FindFirstRemaining(start!, scope);
        }
    }

    private void RemoveIndexRow(byte[] stored, ApplyScope scope)
    {
        if (start is { } first && scope.TryGet(stored, out var old) && ValueRow.ExpiryOf(old) is { } time)
        {
            var gone = StoreKeys.Expiry(prefix, time, StoreKeys.KeyOf(stored).Span);
            isFirstGone |= gone.AsSpan().SequenceCompareTo(first) <= 0;
            scope.CacheExistingRow(gone, Row);
            scope.Batch.Delete(gone);
        }
    }

    /// <summary>Finds the first index row that remains after the batch, or null if none does.</summary>
    /// <param name="from">A key before which no index row remains.</param>
    private byte[]? FindFirstRemaining(byte[] from, ApplyScope scope)
    {
        byte[]? first = null;
        foreach (var (key, _) in scope.Before.Scan(from, StoreKeys.EndOf(prefix)))
        {
            if (!scope.Batch.TryGet(key.Span, out _))
            {
                first = key.ToArray();
                break;
            }
        }

        foreach (var write in scope.Batch.Writes)
        {
            if (write.Value is not null && write.Key.AsSpan().StartsWith(prefix)
                && (first is null || write.Key.AsSpan().SequenceCompareTo(first) < 0))
            {
                first = write.Key;
            }
        }

        return first;
    }
}
