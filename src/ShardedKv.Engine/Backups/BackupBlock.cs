using System.Buffers.Binary;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Wire;

namespace ShardedKv.Engine.Backups;

/// <summary>One block of a shard's export. It is encoded as a CRC-32C of all that follows (4 bytes), the kind (1), the
/// payload's length (4) and the payload. Numbers are little-endian.</summary>
/// <param name="Payload">A message of backup.proto.</param>
internal readonly record struct BackupBlock(BackupBlockKind Kind, ReadOnlyMemory<byte> Payload)
{
    public const int FrameBytes = 9;

    /// <summary>The size at which a block of rows is closed. Only a block with a single row may be larger.</summary>
    public const int PayloadBytes = 64 * 1024;

    /// <summary>The largest possible payload, and so the most that a reader has to buffer.</summary>
    public const int PayloadBytesMax = Key.BytesMax + StoreLimits.ValueBytesCeiling + 256;

    /// <summary>The magic bytes that precede the first block.</summary>
    public static ReadOnlySpan<byte> FileMark => "skvshard"u8;

    public byte[] Encode()
    {
        var bytes = new byte[FrameBytes + Payload.Length];
        bytes[4] = (byte)Kind;
        BinaryPrimitives.WriteInt32LittleEndian(bytes.AsSpan(5), Payload.Length);
        Payload.Span.CopyTo(bytes.AsSpan(FrameBytes));
        BinaryPrimitives.WriteUInt32LittleEndian(bytes, Crc32C.Of(bytes.AsSpan(4)));
        return bytes;
    }

    /// <param name="frame">The first <see cref="FrameBytes"/> of a block.</param>
    /// <returns>The length of the payload. It is unverified until the whole block's checksum has been
    /// checked.</returns>
    /// <exception cref="CoreFormatException">The length is negative or too large.</exception>
    public static int PayloadLength(ReadOnlySpan<byte> frame)
    {
        var length = BinaryPrimitives.ReadInt32LittleEndian(frame[5..]);
        return length is >= 0 and <= PayloadBytesMax
            ? length
            : throw new CoreFormatException($"a block declares {length} bytes, but the limit is {PayloadBytesMax}");
    }

    /// <param name="bytes">The whole block, with frame and payload. The result's payload is a slice of it.</param>
    /// <exception cref="CoreFormatException">The checksum does not match, or the kind is unknown.</exception>
    public static BackupBlock Decode(ReadOnlyMemory<byte> bytes)
    {
        var span = bytes.Span;
        if (BinaryPrimitives.ReadUInt32LittleEndian(span) != Crc32C.Of(span[4..]))
        {
            throw new CoreFormatException("a block fails its checksum");
        }

        return span[4] is >= (byte)BackupBlockKind.Header and <= (byte)BackupBlockKind.Trailer
            ? new BackupBlock((BackupBlockKind)span[4], bytes[FrameBytes..])
            : throw new CoreFormatException($"a block has the unknown kind {span[4]}");
    }
}
