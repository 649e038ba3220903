using System.Buffers.Binary;
using ShardedKv.Core.Keys;

namespace ShardedKv.Core.Entities;

/// <summary>Makes the keys of a journal's partition that the requests for entities read and write. An entity is
/// everything that is stored under one persistence ID.</summary>
/// <remarks>The keys are part of the stored format. Each consists of the reserved prefix, a letter of
/// <see cref="PersistenceKeys"/>, the journal's name, a hash tag that selects the shard, a letter for the kind of row,
/// and what identifies the row.</remarks>
/// <param name="place">The journal's name and the hash tag.</param>
internal readonly struct PartitionLayout(ReadOnlyMemory<byte> place)
{
    private const byte TipKind = (byte)'t';

    /// <summary>Stands before every key. A replica sets it to get the keys of its store without a second copy.
    /// </summary>
    public byte[] Prefix { get; init; } = [];

    /// <summary>An empty value that is written just before the newest outbox row. Requests name their partition by it.
    /// </summary>
    public byte[] Tip => Make(PersistenceKeys.Stored, TipKind, 0, out _);

    /// <returns>Null if the key is no partition's <see cref="Tip"/>.</returns>
    public static PartitionLayout? OfTip(ReadOnlyMemory<byte> key) =>
        ReservedKeys.Contains(key.Span)
        && key.Span[ReservedKeys.Prefix.Length..] is [PersistenceKeys.Stored, .. var place, TipKind]
        && place is [not (byte)'.', .., not (byte)'{', (byte)'}']
        && place.IndexOf((byte)'{') > 0 && place.IndexOf((byte)'}') == place.Length - 1
            ? new PartitionLayout(key[(ReservedKeys.Prefix.Length + 1)..^1])
            : null;

    public static ushort ShortHashOf(ReadOnlySpan<byte> id) => (ushort)(RoutingKey.Of(id).Value >> 16);

    /// <summary>Holds the <see cref="EntityHead"/>.</summary>
    public byte[] Head(ReadOnlySpan<byte> id) => Of(PersistenceKeys.Watchable, 'h', id);

    /// <summary>A row of consecutive events, which has the number of the last. Without a number it is what all these
    /// keys of the entity begin with.</summary>
    public byte[] Events(ReadOnlySpan<byte> id, long? number = null) => Numbered('e', id, number);

    /// <summary>A snapshot. Without a number it is what all these keys of the entity begin with.</summary>
    public byte[] Snapshot(ReadOnlySpan<byte> id, long? number = null) => Numbered('s', id, number);

    /// <summary>The large value that holds the content of a row.</summary>
    public byte[] Blob(ReadOnlySpan<byte> blob) => Of(PersistenceKeys.Uploaded, 'b', blob);

    /// <summary>Announces new rows to the journal's index.</summary>
    public byte[] Outbox(long stamp, long unique)
    {
        var key = Make(PersistenceKeys.Watchable, (byte)'o', 2 * sizeof(long), out var rest);
        BinaryPrimitives.WriteInt64BigEndian(rest, stamp);
        BinaryPrimitives.WriteInt64BigEndian(rest[sizeof(long)..], unique);
        return key;
    }

    /// <summary>Refuses a writer which has outlived an entity. It has only 16 bits of a hash of the
    /// ID, which identify nobody.</summary>
    /// <param name="mark">A life that has ended, or the highest sequence number at an erasure.</param>
    public byte[] Ended(ReadOnlySpan<byte> id, long mark)
    {
        var key = Make(PersistenceKeys.Stored, (byte)'g', sizeof(ushort) + sizeof(long), out var rest);
        BinaryPrimitives.WriteUInt16BigEndian(rest, ShortHashOf(id));
        BinaryPrimitives.WriteInt64BigEndian(rest[sizeof(ushort)..], mark);
        return key;
    }

    /// <summary>The length of the longest key that an entity with such an ID can need, without the prefix.</summary>
    public int KeyBytesOf(int idBytes) => ReservedKeys.Prefix.Length + 2 + place.Length
        + Math.Max(sizeof(ushort) + idBytes + sizeof(long), 2 * sizeof(long));

    /// <summary>Makes a key of any kind.</summary>
    public byte[] Of(byte space, char kind, ReadOnlySpan<byte> rest)
    {
        var key = Make(space, (byte)kind, rest.Length, out var target);
        rest.CopyTo(target);
        return key;
    }

    /// <summary>The ID's length comes first, so that the rows of one ID never lie among those of a longer one.
    /// </summary>
    private byte[] Numbered(char kind, ReadOnlySpan<byte> id, long? number)
    {
        var length = sizeof(ushort) + id.Length + (number is null ? 0 : sizeof(long));
        var key = Make(PersistenceKeys.Stored, (byte)kind, length, out var rest);
        BinaryPrimitives.WriteUInt16BigEndian(rest, (ushort)id.Length);
        id.CopyTo(rest[sizeof(ushort)..]);
        if (number is { } last)
        {
            BinaryPrimitives.WriteInt64BigEndian(rest[^sizeof(long)..], last);
        }

        return key;
    }

    private byte[] Make(byte space, byte kind, int restLength, out Span<byte> rest)
    {
        var spaceAt = Prefix.Length + ReservedKeys.Prefix.Length;
        var key = new byte[spaceAt + 1 + place.Length + 1 + restLength];
        Prefix.CopyTo(key.AsSpan());
        ReservedKeys.Prefix.CopyTo(key.AsSpan(Prefix.Length));
        key[spaceAt] = space;
        place.Span.CopyTo(key.AsSpan(spaceAt + 1));
        key[^(restLength + 1)] = kind;
        rest = key.AsSpan(key.Length - restLength);
        return key;
    }
}
