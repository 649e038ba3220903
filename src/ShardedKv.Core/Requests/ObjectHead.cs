using System.Security.Cryptography;
using ShardedKv.Core.Wire;

namespace ShardedKv.Core.Requests;

/// <summary>
/// Describes a large value that is stored in parts. A get, scan or watch returns the encoded head in place of the
/// value: recognize it with <see cref="Of"/>, and read the content with <see cref="Objects.KvStoreObjects.Open"/>.
/// </summary>
/// <remarks>A head cannot be written to another key. Copy a large value by its content.</remarks>
/// <param name="Id">Identifies the value's parts.</param>
/// <param name="Length">The length of the content in bytes.</param>
/// <param name="PartBytes">The length of every part except the last.</param>
/// <param name="Sha256">The SHA-256 hash of the whole content.</param>
public sealed record ObjectHead(Guid Id, long Length, int PartBytes, ReadOnlyMemory<byte> Sha256)
{
    private const int ShaBytes = 32;

    /// <summary>Of field 5, which only the write that ends an upload has.</summary>
    private const byte UploadEndTag = 0x28;

    private const byte NewUpload = 1;
    private const byte RepeatedUpload = 2;

    /// <summary>How many there are.</summary>
    internal int Parts => (int)((Length + PartBytes - 1) / PartBytes);

    /// <summary>No value of a user begins so.</summary>
    private static ReadOnlySpan<byte> Mark => [0x00, 0x8F, 0x3A, 0xD6, 0x51, 0xE4, 0x0C, 0xB9, 0x72, 0x1D, 0xC8, 0x95, 0x4E, 0xA7, 0x36, 0xFB];

    /// <summary>Decodes a value that was read from the store as a head.</summary>
    /// <returns>The head, or null if <paramref name="value"/> is an ordinary value.</returns>
    public static ObjectHead? Of(ReadOnlyMemory<byte> value)
    {
        if (!IsHead(value.Span))
        {
            return null;
        }

        try
        {
            var fields = new WireFields(value[Mark.Length..]);
            var (id, length, part, sha) =
                (fields.Id(1) ?? default, fields.Number(2), fields.Number(3), fields.Bytes(4));
            return length > 0 && part is > 0 and <= int.MaxValue && sha.Length == ShaBytes ? new ObjectHead(id, length, (int)part, sha) : null;
        }
        catch (CoreFormatException)
        {
            return null;
        }
    }

    /// <summary>As a key's value.</summary>
    internal byte[] Encode()
    {
        var bytes = new byte[Mark.Length + WireWriter.SizeOfMessage(16) + WireWriter.SizeOfNumber(Length) + WireWriter.SizeOfNumber(PartBytes) + WireWriter.SizeOfBytes(Sha256.Length)];
        Mark.CopyTo(bytes);
        var writer = new WireWriter(bytes.AsSpan(Mark.Length));
        writer.Id(1, Id);
        writer.Number(2, Length);
        writer.Number(3, PartBytes);
        writer.Bytes(4, Sha256.Span);
        return bytes;
    }

    /// <summary>The value of the write that ends an upload. The store refuses any other write of a head as a copy, and
    /// removes the marker before it stores this one.</summary>
    /// <param name="isRepeated">An upload under the same name was begun before.</param>
    internal byte[] EncodeAsUploadEnd(bool isRepeated = false) =>
        [.. Encode(), UploadEndTag, isRepeated ? RepeatedUpload : NewUpload];

    /// <returns>Null: the value was not made by <see cref="EncodeAsUploadEnd"/>.</returns>
    internal static (ObjectHead Head, bool IsRepeated)? OfUploadEnd(ReadOnlyMemory<byte> value)
    {
        if (Of(value) is not { } head)
        {
            return null;
        }

        var isRepeated = value.Span[^1] == RepeatedUpload;
        return value.Span.SequenceEqual(head.EncodeAsUploadEnd(isRepeated)) ? (head, isRepeated) : null;
    }

    /// <summary>Whether these bytes are the object's content, judged by their length and SHA-256.</summary>
    internal bool Describes(ReadOnlySpan<byte> content) =>
        content.Length == Length && SHA256.HashData(content).AsSpan().SequenceEqual(Sha256.Span);

    internal static bool IsHead(ReadOnlySpan<byte> value) => value.StartsWith(Mark);

    public bool Equals(ObjectHead? other) => other is not null && Id == other.Id && Length == other.Length && PartBytes == other.PartBytes && Sha256.Span.SequenceEqual(other.Sha256.Span);

    public override int GetHashCode() => Id.GetHashCode();
}
