using System.Buffers.Binary;
using System.Text;

namespace ShardedKv.Actors.Journals;

/// <summary>The header that precedes an event's payload in the segmented log.</summary>
/// <remarks>
/// Format 1 has a format byte, the serializer's ID and the timestamp. The serializer's manifest, the adapter's manifest
/// and the writer's ID follow, each as a two-byte length and UTF-8.
/// </remarks>
/// <param name="Manifest">The event adapter's manifest.</param>
/// <param name="Timestamp">The time of the write, in UTC ticks.</param>
internal sealed record EventHead(
    int SerializerId, string SerializerManifest, string Manifest, string Writer, long Timestamp)
{
    private const byte Format = 1;
    private const int FixedBytes = 1 + sizeof(int) + sizeof(long);

    // An unpaired surrogate throws, instead of being stored as a replacement character.
    private static readonly UTF8Encoding Utf8 = new(false, throwOnInvalidBytes: true);

    public byte[] Write()
    {
        var bytes = new byte[FixedBytes + SizeOf(SerializerManifest) + SizeOf(Manifest) + SizeOf(Writer)];
        bytes[0] = Format;
        BinaryPrimitives.WriteInt32LittleEndian(bytes.AsSpan(1), SerializerId);
        BinaryPrimitives.WriteInt64LittleEndian(bytes.AsSpan(5), Timestamp);
        var rest = bytes.AsSpan(FixedBytes);
        WriteString(SerializerManifest, ref rest);
        WriteString(Manifest, ref rest);
        WriteString(Writer, ref rest);
        return bytes;
    }

    /// <exception cref="FormatException">The header is missing or truncated, or has an unknown format.</exception>
    public static EventHead Read(ReadOnlySpan<byte> bytes, out int length)
    {
        if (bytes.Length < FixedBytes || bytes[0] != Format)
        {
            throw new FormatException(bytes.Length == 0
                ? "an event has no header"
                : $"an event has format {bytes[0]}, but this version reads format {Format}");
        }

        var rest = bytes[FixedBytes..];
        var serializerManifest = ReadString(ref rest);
        var manifest = ReadString(ref rest);
        var writer = ReadString(ref rest);
        length = bytes.Length - rest.Length;
        return new EventHead(
            BinaryPrimitives.ReadInt32LittleEndian(bytes[1..]),
            serializerManifest,
            manifest,
            writer,
            BinaryPrimitives.ReadInt64LittleEndian(bytes[5..]));
    }

    private static int SizeOf(string text)
    {
        var bytes = Utf8.GetByteCount(text);
        return bytes <= ushort.MaxValue
            ? sizeof(ushort) + bytes
            : throw new ArgumentException(
                $"the manifest or writer id has {bytes} bytes, but the limit is {ushort.MaxValue}");
    }

    private static void WriteString(string text, ref Span<byte> rest)
    {
        var bytes = Utf8.GetBytes(text, rest[sizeof(ushort)..]);
        BinaryPrimitives.WriteUInt16LittleEndian(rest, (ushort)bytes);
        rest = rest[(sizeof(ushort) + bytes)..];
    }

    private static string ReadString(ref ReadOnlySpan<byte> rest)
    {
        if (rest.Length < sizeof(ushort)
            || rest.Length - sizeof(ushort) < BinaryPrimitives.ReadUInt16LittleEndian(rest))
        {
            throw new FormatException("an event's header is truncated");
        }

        var bytes = BinaryPrimitives.ReadUInt16LittleEndian(rest);
        var text = Utf8.GetString(rest.Slice(sizeof(ushort), bytes));
        rest = rest[(sizeof(ushort) + bytes)..];
        return text;
    }
}
