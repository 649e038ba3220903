using System.Buffers.Binary;
using System.Text;

namespace ShardedKv.EndToEnd.Benchmarks.Etcd;

/// <summary>A unary gRPC call as the bytes of two HTTP/2 frames, sent again and again with another stream and another key.</summary>
internal sealed class GrpcRequest
{
    public const int FrameHeadBytes = 9;

    /// <summary>"Not compressed", and the message's length.</summary>
    public const int MessageHeadBytes = 5;

    /// <summary>The largest frame that every server takes (RFC 9113 §6.5.2).</summary>
    private const int FrameBytesMax = 16 * 1024;

    private readonly byte[] _bytes;
    private readonly int _data;

    /// <param name="method">As "/package.Service/Method".</param>
    /// <param name="isLast">The client sends nothing more on the stream.</param>
    public GrpcRequest(Uri address, string method, ReadOnlySpan<byte> message, bool isLast = true)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan(message.Length, FrameBytesMax - MessageHeadBytes);

        // RFC 7541: two names with their values from the static table, the others as plain text that is not remembered.
        const byte post = 0x83, http = 0x86, path = 0x04, authority = 0x01;
        byte[] head =
        [
            post, http, path, .. Text(method), authority, .. Text(address.Authority),
            0, .. Text("content-type"), .. Text("application/grpc"), 0, .. Text("te"), .. Text("trailers"),
        ];
        _data = FrameHeadBytes + head.Length;
        _bytes = new byte[_data + FrameHeadBytes + MessageHeadBytes + message.Length];
        WriteHead(_bytes, head.Length, FrameType.Headers, FrameFlags.EndHeaders, 0);
        head.CopyTo(_bytes, FrameHeadBytes);
        WriteHead(_bytes.AsSpan(_data), DataBytes, FrameType.Data, isLast ? FrameFlags.EndStream : FrameFlags.None, 0);
        BinaryPrimitives.WriteInt32BigEndian(_bytes.AsSpan(_data + FrameHeadBytes + 1), message.Length);
        message.CopyTo(Message);
    }

    public Span<byte> Message => _bytes.AsSpan(_data + FrameHeadBytes + MessageHeadBytes);

    /// <summary>What counts against the server's flow-control window.</summary>
    public int DataBytes => _bytes.Length - _data - FrameHeadBytes;

    /// <summary>Valid until the next call.</summary>
    public ReadOnlySpan<byte> On(int stream)
    {
        BinaryPrimitives.WriteInt32BigEndian(_bytes.AsSpan(5), stream);
        BinaryPrimitives.WriteInt32BigEndian(_bytes.AsSpan(_data + 5), stream);
        return _bytes;
    }

    public static void WriteHead(Span<byte> frame, int length, FrameType type, FrameFlags flags, int stream)
    {
        BinaryPrimitives.WriteInt32BigEndian(frame, length << 8);
        frame[3] = (byte)type;
        frame[4] = (byte)flags;
        BinaryPrimitives.WriteInt32BigEndian(frame[5..], stream);
    }

    /// <summary>A length of up to 126 is one byte (RFC 7541 §5.1).</summary>
    private static byte[] Text(string text)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan(text.Length, 126);
        return [(byte)text.Length, .. Encoding.ASCII.GetBytes(text)];
    }
}
