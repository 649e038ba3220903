using ShardedKv.Core.Keys;
using ShardedKv.Core.Sessions;
using ShardedKv.Core.Store;
using ShardedKv.Engine.Groups;
using ShardedKv.Engine.Store;

namespace ShardedKv.Engine.Expiry;

/// <summary>The values of one generation, or its locks, and beside them a row for each that expires, in the order of their times: so that those that are over are found without a search.
/// Every such row is written through here.</summary>
/// <remarks>The rows by time follow from the values alone. A copy of a shard leaves them out, makes them anew at its target, and has the same hash. Rejected: rows that are
/// judged only when their time comes. They would cost a write no look at what it replaces, and a key that is renewed each second for an hour would have 3,600 of them.
/// A shard without a key that expires is spared that look.</remarks>
/// <param name="start">No row lies before it; null: there is none.</param>
internal sealed class ExpiryRows(byte[] prefix, byte[]? start = null)
{
    private static readonly byte[] Row = [1];

    // Where the first row is. Within an entry it may be too early.
    private volatile byte[]? start = start;
    private bool isFirstGone;

    /// <summary>When the first of them expires, in the shard's time; null: none does. Within an entry it may be too early.</summary>
    public LogTime? First => start is { } row ? StoreKeys.ExpiryTimeOf(row) : null;

    /// <summary>To look through all of a snapshot, of which no more is known.</summary>
    public static ExpiryRows Whole(byte[] prefix) => new(prefix, prefix);

    /// <summary>For writes that may have to be undone.</summary>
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

    /// <summary>Keys whose time has come, in the order of their times. From any thread: it may miss one that is written meanwhile.</summary>
    /// <param name="time">The shard's.</param>
    public IEnumerable<Key> Over(LogTime time, IStoreSnapshot snapshot)
    {
        // Before the first there are thousands of deleted rows while keys are removed, and each look would pass them one by one.
        var end = StoreKeys.Expiry(prefix, time.After(1), default);
        return start is { } first && first.AsSpan().SequenceCompareTo(end) < 0
            ? snapshot.Scan(first, end).Select(row => Key.Of(StoreKeys.ExpiringKeyOf(row.Key).ToArray()))
            : [];
    }

    /// <param name="stored">A value's key as it is stored.</param>
    /// <param name="row">As <see cref="ValueRow"/>.</param>
    public void Put(byte[] stored, byte[] row, ApplyScope scope)
    {
        Forget(stored, scope);
        if (ValueRow.ExpiryOf(row) is { } time)
        {
            var added = StoreKeys.Expiry(prefix, time, StoreKeys.KeyOf(stored).Span);
            start = start is { } first && first.AsSpan().SequenceCompareTo(added) < 0 ? first : added;
            scope.Batch.Put(added, Row);
        }

        scope.Batch.Put(stored, row);
    }

    public void Delete(byte[] stored, ApplyScope scope)
    {
        Forget(stored, scope);
        scope.Batch.Delete(stored);
    }

    /// <summary>All rows of the generation are dropped.</summary>
    public void Clear() => (start, isFirstGone) = (null, false);

    /// <summary>Ends an entry.</summary>
    public void Flush(ApplyScope scope)
    {
        if (isFirstGone)
        {
            isFirstGone = false;
            start = FirstLeft(start!, scope);
        }
    }

    private void Forget(byte[] stored, ApplyScope scope)
    {
        if (start is { } first && scope.TryGet(stored, out var old) && ValueRow.ExpiryOf(old) is { } time)
        {
            var gone = StoreKeys.Expiry(prefix, time, StoreKeys.KeyOf(stored).Span);
            isFirstGone |= gone.AsSpan().SequenceCompareTo(first) <= 0;
            scope.Know(gone, Row);
            scope.Batch.Delete(gone);
        }
    }

    /// <param name="from">Nothing is left before it.</param>
    private byte[]? FirstLeft(byte[] from, ApplyScope scope)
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

        foreach (var write in scope.Batch)
        {
            if (write.Value is not null && write.Key.AsSpan().StartsWith(prefix) && (first is null || write.Key.AsSpan().SequenceCompareTo(first) < 0))
            {
                first = write.Key;
            }
        }

        return first;
    }
}
