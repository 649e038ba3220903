using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using ShardedKv.Core.Keys;

namespace ShardedKv.Core.Objects;

/// <summary>Where the store keeps what belongs to an object: below <see cref="ReservedKeys.Prefix"/> a letter and the object's id (16 bytes).</summary>
internal static class ObjectKeys
{
    private const byte PartKind = (byte)'p';
    private const byte RecordKind = (byte)'r';
    private const byte AliveKind = (byte)'a';
    private const byte MovedKind = (byte)'m';
    private const byte LockKind = (byte)'l';

    private static readonly KeyRange AllParts = KeyRange.Prefix(Key.Of((byte[])[.. ReservedKeys.Prefix, PartKind]));

    /// <summary>Of all records.</summary>
    public static KeyRange Records { get; } = KeyRange.Prefix(Key.Of((byte[])[.. ReservedKeys.Prefix, RecordKind]));

    /// <summary>What only one node at a time may do.</summary>
    public static Key CleaningLock { get; } = Key.Of((byte[])[.. ReservedKeys.Prefix, LockKind]);

    /// <summary>Says which key the object is for, from before its first part until its last one is deleted: an <see cref="ObjectRecord"/>.</summary>
    public static Key Record(Guid id) => Of(RecordKind, id);

    /// <summary>While it is there nothing of the object is deleted. It expires.</summary>
    public static Key Alive(Guid id) => Of(AliveKind, id);

    /// <summary>Has the id that the upload of this id has moved to (<see cref="UploadPlace"/>). It expires.</summary>
    public static Key Moved(Guid id) => Of(MovedKind, id);

    /// <param name="number">From 0.</param>
    public static Key Part(Guid id, int number)
    {
        var key = new byte[ReservedKeys.Prefix.Length + 1 + 16 + sizeof(int)];
        Of(PartKind, id).Span.CopyTo(key);
        BinaryPrimitives.WriteInt32BigEndian(key.AsSpan(key.Length - sizeof(int)), number);
        return Key.Of(key);
    }

    public static KeyRange Parts(Guid id) => KeyRange.Prefix(Of(PartKind, id));

    public static int NumberOf(Key part) => BinaryPrimitives.ReadInt32BigEndian(part.Span[^sizeof(int)..]);

    /// <summary>What a row adds to a count of keys: 1, or 0 for the parts and bookkeeping of large values.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static int KeyCountOf(Key row) => ReservedKeys.Contains(row.Span)
        && row.Span[ReservedKeys.Prefix.Length..] is [PartKind or RecordKind or AliveKind or MovedKind or LockKind, ..]
            ? 0
            : 1;

    public static bool IsPart(Key key) => Is(PartKind, sizeof(int), key);

    public static bool IsRecord(Key key) => Is(RecordKind, 0, key);

    public static bool IsAlive(Key key) => Is(AliveKind, 0, key);

    public static bool IsMoved(Key key) => Is(MovedKind, 0, key);

    /// <summary>Whether the range is that of one object's <see cref="Parts"/>.</summary>
    public static bool AreParts(KeyRange range) =>
        range.From is { } from && Is(PartKind, 0, from) && range == KeyRange.Prefix(from);

    /// <summary>Whether a listing of the range can show parts of any object.</summary>
    public static bool ListsParts(KeyRange range) =>
        range.From is { } from && ReservedKeys.Contains(from.Span) && !range.Intersect(AllParts).IsEmpty;

    /// <param name="row">A record or a part.</param>
    public static Guid IdOf(Key row) => new(row.Span.Slice(ReservedKeys.Prefix.Length + 1, 16), bigEndian: true);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static bool Is(byte kind, int bytesBehindId, Key key) =>
        key.Memory.Length == ReservedKeys.Prefix.Length + 1 + 16 + bytesBehindId && ReservedKeys.Contains(key.Span)
        && key.Span[ReservedKeys.Prefix.Length] == kind;

    private static Key Of(byte kind, Guid id) => Key.Of((byte[])[.. ReservedKeys.Prefix, kind, .. id.ToByteArray(bigEndian: true)]);
}
