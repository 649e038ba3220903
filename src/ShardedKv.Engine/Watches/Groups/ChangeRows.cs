using System.Runtime.InteropServices;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Sessions;
using ShardedKv.Core.Store;

namespace ShardedKv.Engine.Watches;

/// <summary>The last changes of one generation, for those who watch its shard: rows that move with it, one or more for each entry.</summary>
/// <remarks>
/// Revisions have no gaps, so a reader sees by itself where changes are missing: what was let go, and what a restore has brought. The rows are in no hash, since letting them go would
/// cost reading them. Rejected: to keep them in memory alone. A watcher that was away during a restart or a move would have lost its place.
/// </remarks>
/// <param name="prefix">Of the rows' keys.</param>
internal sealed class ChangeRows(byte[] prefix, KeptChanges? kept)
{
    /// <summary>Of a half, rows and some more for each change. So at least as much is kept, and at most a little more than twice as much.</summary>
    public const long HalfBytesMax = 8 << 20;

    private const int RowBytesMax = 128 * 1024;

    // A newer half below this is not worth a watcher's place, and stays the newer half when changes are trimmed.
    private const int TrimmedBytesMin = 64 * 1024;

    private readonly List<ShardChange> added = [];
    private Revision last;
    private Revision? trimmedAt;

    /// <summary>Null: nobody has watched the shard lately.</summary>
    public KeptChanges? Kept { get; private set; } = kept;

    /// <summary>From now on; what is there already counts as the older half.</summary>
    /// <param name="newest">The shard's revision.</param>
    /// <param name="until">As <see cref="KeptChanges.Until"/>.</param>
    /// <param name="omitsParts">As <see cref="KeptChanges.OmitsParts"/>. False leaves that as it is.</param>
    public void Keep(Revision newest, LogTime until, bool omitsParts = false)
    {
        var before = Kept ?? new KeptChanges(newest.Next(), 0, default);
        Kept = before with { Until = until, OmitsParts = before.OmitsParts || omitsParts };
    }

    /// <summary>By the entry that is being applied.</summary>
    /// <param name="revision">The one after that of the last change.</param>
    public void Add(Revision revision, in ShardChange change)
    {
        if (Kept is not null)
        {
            var omitsValue = change.Value is { Length: > KeyChange.ValueBytesMax }
                || (Kept.OmitsParts && ReservedKeys.Contains(change.Key.Span));
            added.Add(omitsValue ? change with { Value = null } : change);
            last = revision;
        }
    }

    /// <summary>How many changes the entry has made so far. Setting it takes those back that came later.</summary>
    public int Added
    {
        get => added.Count;
        set
        {
            last = new Revision(last.Value - (added.Count - value));
            added.RemoveRange(value, added.Count - value);
        }
    }

    /// <summary>At the entry's end the older half goes, and the newer half becomes the older one.</summary>
    /// <param name="newest">The shard's revision.</param>
    public void Trim(Revision newest) => trimmedAt = newest;

    /// <summary>All rows of the generation are dropped.</summary>
    public void Clear()
    {
        added.Clear();
        Kept = null;
    }

    /// <summary>Ends an entry.</summary>
    /// <param name="time">The shard's.</param>
    public void Flush(LogTime time, StoreBatch batch)
    {
        if (Kept?.Until < time)
        {
            Clear();
            batch.DeleteRange(prefix, StoreKeys.EndOf(prefix));
        }

        if (added.Count > 0)
        {
            Write(batch);
        }

        if (Kept is { Bytes: >= HalfBytesMax })
        {
            DropOlderHalf(last.Next(), batch);
        }
        else if (Kept is not null && trimmedAt is { } newest)
        {
            DropOlderHalf(Kept.Bytes >= TrimmedBytesMin ? newest.Next() : null, batch);
        }

        trimmedAt = null;
    }

    /// <param name="newer">Where the newer half begins from now on; null: where it did.</param>
    private void DropOlderHalf(Revision? newer, StoreBatch batch)
    {
        // Rows of this entry are of the newer half: a batch cannot write into a range that it deletes.
        batch.DeleteRange(prefix, StoreKeys.Changes(prefix, Kept!.Newer));
        Kept = newer is { } from ? Kept with { Newer = from, Bytes = 0 } : Kept;
    }

    private void Write(StoreBatch batch)
    {
        var changes = CollectionsMarshal.AsSpan(added);
        var first = new Revision(last.Value - changes.Length + 1);
        var bytes = Kept!.Bytes;
        while (!changes.IsEmpty)
        {
            var count = 0;
            for (var size = 0; count < changes.Length && size < RowBytesMax; count++)
            {
                size += ChangesCodec.SizeInRow(changes[count]);
            }

            var row = ChangesCodec.EncodeRow(first, changes[..count]);
            batch.Put(StoreKeys.Changes(prefix, new Revision(first.Value + count - 1)), row);
            bytes += row.Length;
            first = new Revision(first.Value + count);
            changes = changes[count..];
        }

        added.Clear();
        Kept = Kept with { Bytes = bytes };
    }
}
