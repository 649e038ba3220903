using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using ShardedKv.Core.Keys;

namespace ShardedKv.Persistence.Formats;

/// <summary>The keys of the index, which gives every event its offset.</summary>
internal sealed class IndexKeys(KeySpace space)
{
    public const int TagBytesMax = 512;

    /// <summary>Holds the <see cref="Formats.Layout"/>.</summary>
    public Key Layout { get; } = space.Stored('l');

    /// <summary>An empty value that is written with the layout if the journal is created as a separate one.</summary>
    public Key Separate { get; } = space.Stored('a');

    /// <summary>The lock of the process that updates the index.</summary>
    public Key Lock { get; } = space.Stored('k');

    /// <summary>Holds the sum of the revisions of <see cref="PartitionKeys.LastDeletion"/> when the index was last
    /// cleaned. A byte in front of it says that every cleaning so far has written <see cref="Removed"/>.</summary>
    public Key Cleaned { get; } = space.Stored('c');

    /// <summary>Holds the <see cref="Formats.KeepPolicy"/>.</summary>
    public Key KeepPolicy { get; } = space.Stored('p');

    /// <summary>Holds the <see cref="IndexState"/>.</summary>
    public Key State { get; } = space.Watchable('x');

    /// <summary>Is written again and again while a query waits for the index. Its value is empty.</summary>
    public Key Wanted { get; } = space.Watchable('q');

    /// <summary>Holds the <see cref="EntityKeys.ShortHash"/> of each entity of the newest repair. An empty value stands
    /// for all entities.</summary>
    public Key Repaired { get; } = space.Watchable('v');

    /// <summary><see cref="Repaired"/>, and after it the keys of <see cref="Listener"/>.</summary>
    public KeyRange RepairNews => KeyRange.Prefix(Repaired);

    /// <summary>Like <see cref="DiffersIn"/>, for an erasure whose lists are not known. It concerns all of them.
    /// </summary>
    public Key Differs { get; } = space.Stored('u');

    /// <summary>The keys of <see cref="Repairing"/>.</summary>
    public KeyRange AllRepairing => KeyRange.Prefix(Repairing([]));

    /// <summary>The pages that point to all events.</summary>
    public NumberedKeys AllEvents { get; } = new(space.Watchable('e', [0, 0]));

    /// <summary>The pages that list the persistence IDs.</summary>
    public NumberedKeys Ids { get; } = new(space.Watchable('i'));

    /// <summary>The pages of <see cref="AllEvents"/> and of every tag.</summary>
    public KeyRange EventPages => KeyRange.Prefix(space.Watchable('e'));

    /// <summary>Exists for each process in which actors have recovered. It holds the revision of
    /// <see cref="Repaired"/> that the process has obeyed.</summary>
    public Key Listener(Guid process) => space.Watchable('v', process.ToByteArray());

    /// <summary>Stands for a list in what outlasts an erasure, because its tag may name somebody who was erased.
    /// </summary>
    public static int HashOf(NumberedKeys list) => BinaryPrimitives.ReadInt32BigEndian(SHA256.HashData(list.Prefix.Span));

    /// <summary>Holds the highest offset whose pointer was removed from a list.</summary>
    /// <param name="byErasure">Erasures have a key of their own, because a later rebuild does not miss their events.
    /// </param>
    public Key Removed(NumberedKeys list, bool byErasure) => OfList(byErasure ? 'n' : 'm', HashOf(list));

    /// <summary>Holds the newest <see cref="ErasureTime.Revision"/> after which an entity has come back with events in
    /// this list that may differ from the erased ones.</summary>
    public Key DiffersIn(int listHash) => OfList('u', listHash);

    /// <summary>Exists while a repair holds the entity. Its value is empty.</summary>
    public Key Repairing(ReadOnlySpan<byte> id) => space.Stored('j', id);

    public string IdOfRepairing(Key key) => Encoding.UTF8.GetString(key.Span[Repairing([]).Span.Length..]);

    /// <summary>The pages that point to the events with a tag.</summary>
    /// <exception cref="ArgumentException">The tag is empty, too long or not valid Unicode.</exception>
    public NumberedKeys Tagged(string tag) =>
        new(space.Watchable('e', JournalKeys.WithLength(JournalKeys.BytesOf(tag, TagBytesMax, "tag"))));

    private Key OfList(char kind, int hash)
    {
        Span<byte> bytes = stackalloc byte[sizeof(int)];
        BinaryPrimitives.WriteInt32BigEndian(bytes, hash);
        return space.Stored(kind, bytes);
    }
}
