using System.Buffers.Binary;
using ShardedKv.Core.Keys;

namespace ShardedKv.Core.Collections;

/// <summary>Writes and reads where a value stands in an index: its encoded field, and then its ID. This is part of the
/// stored format.</summary>
/// <remarks>The ID stands between two zeros, with one added to each of its bytes. So no place is a prefix of another,
/// and the ID can be found without knowing the field's type.</remarks>
internal static class IndexPlace
{
    /// <summary>The two zeros.</summary>
    public const int ExtraBytes = 2;

    public static Key Of(ReadOnlySpan<byte> field, ReadOnlySpan<byte> id)
    {
        var place = new byte[field.Length + id.Length + ExtraBytes];
        Write(field, id, place);
        return Key.Of(place);
    }

    public static void Write(ReadOnlySpan<byte> field, ReadOnlySpan<byte> id, Span<byte> place)
    {
        field.CopyTo(place);
        (place[field.Length], place[field.Length + id.Length + 1]) = (0, 0);
        for (var i = 0; i < id.Length; i++)
        {
            place[field.Length + 1 + i] = (byte)(id[i] + 1);
        }
    }

    /// <summary>What stands before the places of one index.</summary>
    public static byte[] StartOfIndex(int number)
    {
        var bytes = new byte[sizeof(int)];
        BinaryPrimitives.WriteInt32BigEndian(bytes, number);
        return bytes;
    }

    public static bool IsValid(ReadOnlySpan<byte> place) => place is [.., not 0, 0] && place[..^1].Contains((byte)0);

    public static ReadOnlySpan<byte> FieldOf(ReadOnlySpan<byte> place) => place[..place[..^1].LastIndexOf((byte)0)];

    public static ReadOnlySpan<byte> EncodedIdOf(ReadOnlySpan<byte> place) => place[(FieldOf(place).Length + 1)..^1];

    public static byte[] IdOf(ReadOnlySpan<byte> place)
    {
        var id = EncodedIdOf(place).ToArray();
        DecodeId(id, id);
        return id;
    }

    public static void DecodeId(ReadOnlySpan<byte> encoded, Span<byte> id)
    {
        for (var i = 0; i < encoded.Length; i++)
        {
            id[i] = (byte)(encoded[i] - 1);
        }
    }
}
