using System.Buffers.Binary;
using System.Runtime.CompilerServices;

namespace ShardedKv.Core.Wire;

/// <summary>Reads protobuf's wire form over memory that it slices and never copies: generated types copy each bytes field.
/// Unknown fields are skipped by the caller through <see cref="Skip"/>.</summary>
internal ref struct WireReader(ReadOnlyMemory<byte> memory)
{
    private readonly ReadOnlyMemory<byte> memory = memory;
    private readonly ReadOnlySpan<byte> span = memory.Span;
    private int at;

    public readonly bool IsAtEnd => at == span.Length;

    /// <summary>The number of bytes read so far.</summary>
    public readonly int Position => at;

    /// <summary>Field number and wire type of the next field; false at the end.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public bool TryReadTag(out int field, out WireType type)
    {
        if (at == span.Length)
        {
            field = 0;
            type = default;
            return false;
        }

        var tag = ReadVarint();
        field = (int)(tag >> 3);
        type = (WireType)(tag & 7);
        if (field == 0 || tag > uint.MaxValue)
        {
            throw new CoreFormatException("a field number is 0 or exceeds 29 bits");
        }

        return true;
    }

    /// <summary>Decodes every occurrence of a repeated field of messages.</summary>
    /// <param name="countMax">More occurrences make the message invalid.</param>
    public static T[] ReadAll<T>(
        ReadOnlyMemory<byte> message, int field, Func<ReadOnlyMemory<byte>, T> decode, int countMax)
    {
        var count = 0;
        for (var counter = new WireReader(message); counter.TrySeek(field, out var type); count++)
        {
            counter.Skip(type);
        }

        var all = count <= countMax
            ? new T[count]
            : throw new CoreFormatException($"field {field} occurs {count} times, but at most {countMax} are allowed");
        var reader = new WireReader(message);
        for (var place = 0; reader.TrySeek(field, out var type); place++)
        {
            all[place] = decode(reader.ReadBytes(type));
        }

        return all;
    }

    /// <summary>Skips to the next field with this number, whose value is read next.</summary>
    /// <returns>False if no such field is left.</returns>
    public bool TrySeek(int field, out WireType type)
    {
        while (TryReadTag(out var found, out type))
        {
            if (found == field)
            {
                return true;
            }

            Skip(type);
        }

        return false;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public ulong ReadVarint() => at < span.Length && span[at] < 0x80 ? span[at++] : ReadLongVarint();

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public long ReadNumber(WireType type) =>
        type == WireType.Varint ? (long)ReadVarint() : throw OtherType("a varint", type);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public ReadOnlyMemory<byte> ReadBytes(WireType type)
    {
        if (type != WireType.Bytes)
        {
            throw OtherType("bytes", type);
        }

        var length = SkipBytes();
        return memory.Slice(at - length, length);
    }

    public long ReadFixed64(WireType type)
    {
        SkipFixed(type == WireType.Fixed64 ? sizeof(long) : throw OtherType("a fixed-size number", type));
        return BinaryPrimitives.ReadInt64LittleEndian(span[(at - sizeof(long))..]);
    }

    /// <summary>Moves behind the value of a field whose wire type is <see cref="WireType.Bytes"/>.</summary>
    /// <returns>The length of the value.</returns>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public int SkipBytes()
    {
        var length = ReadVarint();
        if (length > (ulong)(span.Length - at))
        {
            throw TooLong(length, span.Length - at);
        }

        at += (int)length;
        return (int)length;

        static CoreFormatException TooLong(ulong length, int left) =>
            new($"a field declares {length} bytes, but only {left} are left");
    }

    /// <summary>As <see cref="WireWriter.Id"/> writes it.</summary>
    public Guid ReadId(WireType type) => IdOf(ReadBytes(type).Span);

    /// <summary>Ids have 16 bytes, big-endian: the order of their text.</summary>
    public static Guid IdOf(ReadOnlySpan<byte> bytes) => bytes.Length == 16
        ? new Guid(bytes, bigEndian: true)
        : throw new CoreFormatException($"an id must have 16 bytes, but this one has {bytes.Length}");

    /// <inheritdoc cref="CheckedFormat"/>
    public long ReadFormat(WireType type, long newest = 1) => CheckedFormat(ReadNumber(type), newest);

    /// <summary>Formats count from 1. A newer one is refused, because it could be understood only in part.</summary>
    public static long CheckedFormat(long format, long newest) => format >= 1 && format <= newest
        ? format
        : throw new CoreFormatException(
            $"format {format} is not supported; this version reads format {newest} and older");

    public void Skip(WireType type)
    {
        switch (type)
        {
            case WireType.Varint:
                ReadVarint();
                break;
            case WireType.Bytes:
                SkipBytes();
                break;
            case WireType.Fixed64:
                SkipFixed(8);
                break;
            case WireType.Fixed32:
                SkipFixed(4);
                break;
            default:
                throw new CoreFormatException($"unknown protobuf wire type {(int)type}");
        }
    }

    private static CoreFormatException OtherType(string expected, WireType found) =>
        new($"expected {expected}, but found the wire type {found}");

    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private ulong ReadLongVarint()
    {
        ulong value = 0;
        for (var shift = 0; shift < 64 && at < span.Length; shift += 7)
        {
            var b = span[at++];
            value |= (ulong)(b & 0x7F) << shift;
            if (b < 0x80)
            {
                return value;
            }
        }

        throw new CoreFormatException("a varint is truncated or too long");
    }

    private void SkipFixed(int bytes)
    {
        if (span.Length - at < bytes)
        {
            throw new CoreFormatException("a fixed-size number is truncated");
        }

        at += bytes;
    }
}

internal enum WireType
{
    Varint = 0,
    Fixed64 = 1,
    Bytes = 2,
    Fixed32 = 5,
}
