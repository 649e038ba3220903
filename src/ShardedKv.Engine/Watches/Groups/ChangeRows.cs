using System.Runtime.InteropServices;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Store;

namespace ShardedKv.Engine.Watches;

/// <summary>
/// Writes and trims the change history of one shard generation, which watchers read. Each log entry that changes the
/// shard adds one or more rows, and the rows move with the shard.
/// </summary>
/// <remarks>
/// The history has an older and a newer half. When the newer half is full, the older half is deleted as one range. The
/// thread that applies log entries calls <see cref="Add"/> for each revision, and <see cref="Flush"/> at the end of
/// each entry.
/// <para>Revisions have no gaps, so a reader can detect missing changes, whether they were trimmed or came from a
/// restore. The rows are not part of any hash, because deleting them would then require reading them. They are stored
/// instead of kept in memory, so that a watcher can resume after a restart or a shard move.</para>
/// </remarks>
/// <param name="prefix">The common prefix of the rows' keys.</param>
internal sealed class ChangeRows(byte[] prefix, KeptChanges? kept)
{
    /// <summary>
    /// The size at which the newer half is full. Unless it is trimmed, a full history has at least this many bytes, and
    /// at most a little more than twice as many.
    /// </summary>
    public const long HalfBytesMax = 8 << 20;

    private const int RowBytesMax = 128 * 1024;

    // Trimming leaves a newer half below this size as the newer half. Dropping it later would free too little to
    // justify a watcher losing its position.
    private const int TrimmedBytesMin = 64 * 1024;

    private readonly List<ShardChange> added = [];
    private Revision last;
    private Revision? trimmedAt;

    /// <summary>
    /// The state of the history, or null if no history is kept because nobody has watched the shard recently.
    /// </summary>
    public KeptChanges? Kept { get; private set; } = kept;

    /// <summary>
    /// Starts keeping changes, or extends the time for which they are kept. When the history starts, any existing rows
    /// count as its older half.
    /// </summary>
    /// <param name="newest">The shard's revision.</param>
    /// <param name="until">The new value of <see cref="KeptChanges.Until"/>.</param>
    /// <param name="omitsParts">True sets <see cref="KeptChanges.OmitsParts"/>. False leaves it unchanged.</param>
    public void Keep(Revision newest, LogTime until, bool omitsParts = false)
    {
        var before = Kept ?? new KeptChanges(newest.Next(), 0, default);
        Kept = before with { Until = until, OmitsParts = before.OmitsParts || omitsParts };
    }

    /// <summary>Records a change of the entry that is being applied, if the shard keeps a history.</summary>
    /// <param name="revision">The change's revision, which must directly follow that of the previous change.</param>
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

    /// <summary>
    /// The number of changes that the entry has made so far. Setting a lower number undoes the later ones.
    /// </summary>
    public int Added
    {
        get => added.Count;
        set
        {
            last = new Revision(last.Value - (added.Count - value));
            added.RemoveRange(value, added.Count - value);
        }
    }

    /// <summary>
    /// Makes the next <see cref="Flush"/> drop the older half. The newer half then becomes the older one, unless it is
    /// very small.
    /// </summary>
    /// <param name="newest">The shard's revision.</param>
    public void Trim(Revision newest) => trimmedAt = newest;

    /// <summary>Resets the state in memory. Call it when all rows of the generation are dropped.</summary>
    public void Clear()
    {
        added.Clear();
        Kept = null;
    }

    /// <summary>
    /// Writes the entry's changes, and drops history that has expired or is too large. Call it at the end of a log
    /// entry.
    /// </summary>
    /// <param name="time">The shard's time.</param>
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

    /// <param name="newer">The revision at which the newer half begins from now on, or null to leave that
    /// unchanged.</param>
    private void DropOlderHalf(Revision? newer, StoreBatch batch)
    {
        // The rows of this entry belong to the newer half. That matters, because a batch cannot write into a range that
        // it deletes.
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
