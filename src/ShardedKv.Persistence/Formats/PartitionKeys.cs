using System.Text;
using ShardedKv.Core.Entities;
using ShardedKv.Core.Keys;

namespace ShardedKv.Persistence.Formats;

/// <summary>The keys of a partition, which holds everything about some of the persistence IDs.</summary>
internal sealed class PartitionKeys(int number, KeySpace space)
{
    private const char KeptKind = 'y';

    public int Number => number;

    /// <summary>Makes the keys that the shards write themselves.</summary>
    public PartitionLayout Layout => space.Layout;

    /// <summary>An empty value that is written just before the newest outbox row. The outbox has been read to its end
    /// once a later revision than this key's has been read.</summary>
    public Key Tip { get; } = Key.Of(space.Layout.Tip);

    /// <summary>Holds the revision up to which outbox rows may have been deleted.</summary>
    public Key Trimmed { get; } = space.Stored('r');

    /// <summary>An empty value that is written whenever deleted events are gone for good.</summary>
    public Key LastDeletion { get; } = space.Stored('c');

    public KeyRange Outbox => KeyRange.Prefix(space.Watchable('o'));

    public KeyRange EventRows => KeyRange.Prefix(space.Stored('e'));

    public KeyRange SnapshotRows => KeyRange.Prefix(space.Stored('s'));

    public KeyRange Blobs => KeyRange.Prefix(Blob([]));

    /// <summary>The deleted rows that are kept for projections, the oldest first. Their keys are not among those of
    /// <see cref="EventRows"/>, so no recovery finds them.</summary>
    public KeyRange KeptRows => KeyRange.Prefix(space.Stored(KeptKind));

    /// <summary>Counts the bytes of <see cref="KeptRows"/>.</summary>
    public Key KeptBytes { get; } = space.Stored('z');

    public Key Blob(ReadOnlySpan<byte> id) => Key.Of(Layout.Blob(id));

    /// <summary>The heads of the persistence IDs that begin with a text.</summary>
    public KeyRange Heads(string prefix) => KeyRange.Prefix(Head(Encoding.UTF8.GetBytes(prefix)));

    public Key Head(byte[] id) => Key.Of(Layout.Head(id));

    public Key DeletedTo(byte[] id) => space.Stored('d', id);

    public NumberedKeys Events(byte[] id) => new(Key.Of(Layout.Events(id)));

    public NumberedKeys Kept(byte[] id, long stamp) =>
        new(space.Stored(KeptKind, [.. JournalKeys.BytesOf(stamp), .. JournalKeys.WithLength(id)]));

    public NumberedKeys Snapshots(byte[] id) => new(Key.Of(Layout.Snapshot(id)));

    public string IdOfHead(Key head) => Encoding.UTF8.GetString(head.Span[Tip.Span.Length..]);

    public long StampOfKeptRow(Key row) => JournalKeys.NumberOf(row.Span.Slice(Tip.Span.Length, sizeof(long)));

    /// <param name="row">The key of a live or a kept row.</param>
    public string IdOfEventRow(Key row)
    {
        var stampBytes = row.Span[Tip.Span.Length - 1] == KeptKind ? sizeof(long) : 0;
        return Encoding.UTF8.GetString(row.Span[(Tip.Span.Length + stampBytes + sizeof(short))..^sizeof(long)]);
    }
}
