using System.Buffers;
using System.Buffers.Binary;
using Google.Protobuf;
using ShardedKv.Core.Wire;

namespace ShardedKv.Actors.Links;

/// <summary>
/// The wire format of a link's connection. Each end begins with its opening: the letters SKVL, the oldest and the newest version that it speaks, two zero bytes. After it come frames in the newest
/// version that both speak. A frame is the length of its body and the CRC-32C of kind and body, 4 bytes each, little-endian; the kind, one byte; and the body.
/// </summary>
internal static class LinkFrames
{
    public const int OpeningBytes = 8;

    /// <summary>Oldest and newest version that this program speaks. Readers learn a version a release before writers use it.</summary>
    public const byte Oldest = 1;

    public const byte Newest = 1;

    private const int HeaderBytes = 9;

    private static ReadOnlySpan<byte> Letters => "SKVL"u8;

    public static void WriteOpening(IBufferWriter<byte> to)
    {
        var bytes = to.GetSpan(OpeningBytes)[..OpeningBytes];
        bytes.Clear();
        Letters.CopyTo(bytes);
        (bytes[4], bytes[5]) = (Oldest, Newest);
        to.Advance(OpeningBytes);
    }

    /// <summary>Takes the other end's opening off <paramref name="buffer"/>.</summary>
    /// <returns>False: it is not whole yet.</returns>
    /// <exception cref="PeerProtocolException">It is none, or of a program that speaks none of this one's versions.</exception>
    public static bool TryReadOpening(ref ReadOnlySequence<byte> buffer)
    {
        Span<byte> bytes = stackalloc byte[OpeningBytes];
        var there = (int)Math.Min(OpeningBytes, buffer.Length);
        buffer.Slice(0, there).CopyTo(bytes);
        if (!bytes[..Math.Min(there, Letters.Length)].SequenceEqual(Letters[..Math.Min(there, Letters.Length)]))
        {
            throw new PeerProtocolException("it does not speak the node link protocol");
        }

        if (there < OpeningBytes)
        {
            return false;
        }

        if (bytes[4] > Newest || bytes[5] < Oldest)
        {
            throw new PeerProtocolException(
                $"it supports link protocol versions {bytes[4]} to {bytes[5]}, "
                + $"but this node supports {Oldest} to {Newest}");
        }

        buffer = buffer.Slice(OpeningBytes);
        return true;
    }

    public static void Write(IBufferWriter<byte> to, LinkFrameKind kind, IMessage body)
    {
        var length = body.CalculateSize();
        var frame = to.GetSpan(HeaderBytes + length)[..(HeaderBytes + length)];
        BinaryPrimitives.WriteInt32LittleEndian(frame, length);
        frame[8] = (byte)kind;
        body.WriteTo(frame[HeaderBytes..]);
        BinaryPrimitives.WriteUInt32LittleEndian(frame[4..], Crc32C.Of(frame[8..]));
        to.Advance(frame.Length);
    }

    /// <summary>Takes the next frame off <paramref name="buffer"/>.</summary>
    /// <param name="bytesMax">Of a body.</param>
    /// <returns>False: it is not whole yet.</returns>
    /// <exception cref="PeerProtocolException">It is too long or damaged.</exception>
    public static bool TryRead(ref ReadOnlySequence<byte> buffer, int bytesMax, out LinkFrameKind kind, out ReadOnlySequence<byte> body)
    {
        (kind, body) = (default, default);
        if (buffer.Length < HeaderBytes)
        {
            return false;
        }

        Span<byte> header = stackalloc byte[HeaderBytes];
        buffer.Slice(0, HeaderBytes).CopyTo(header);
        var length = BinaryPrimitives.ReadUInt32LittleEndian(header);
        if (length > bytesMax)
        {
            throw new PeerProtocolException($"it sent a frame of {length} bytes, but the limit is {bytesMax}");
        }

        if (buffer.Length < HeaderBytes + length)
        {
            return false;
        }

        var content = buffer.Slice(8, 1 + length);
        if (BinaryPrimitives.ReadUInt32LittleEndian(header[4..]) != Crc32C.Of(content))
        {
            throw new PeerProtocolException("it sent a damaged frame");
        }

        kind = (LinkFrameKind)header[8];
        body = content.Slice(1);
        buffer = buffer.Slice(HeaderBytes + length);
        return true;
    }
}
