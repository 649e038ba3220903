using System.Buffers;

namespace ShardedKv.Node.Framing;

/// <summary>Finds the size of the header blocks in an HTTP/2 connection's input (RFC 9113 §4.1).</summary>
internal sealed class Http2Framing : IFraming
{
    /// <summary>The limit of a request's headers in any version of HTTP. A session's token with a mark of every shard
    /// that a cluster can have takes 60,000 characters.</summary>
    public const int HeadersBytesMax = 72 * 1024;

    private const int PrefaceBytes = 24;
    private const int FrameHeaderBytes = 9;
    private const byte Headers = 1;
    private const byte Continuation = 9;

    private long _bytesToSkip = PrefaceBytes;
    private long _blockBytes;

    /// <summary>The largest block so far, because Kestrel's decoder keeps its buffers for the next one.</summary>
    public long HeadBytes { get; private set; }

    public long Walk(in ReadOnlySequence<byte> buffer, long walked)
    {
        Span<byte> header = stackalloc byte[FrameHeaderBytes];
        while (true)
        {
            var skipped = Math.Min(_bytesToSkip, buffer.Length - walked);
            walked += skipped;
            _bytesToSkip -= skipped;
            if (buffer.Length - walked < FrameHeaderBytes)
            {
                return walked;
            }

            buffer.Slice(walked, FrameHeaderBytes).CopyTo(header);
            var (length, type) = ((header[0] << 16) | (header[1] << 8) | header[2], header[3]);
            _bytesToSkip = FrameHeaderBytes + length;
            if (type is Headers or Continuation)
            {
                // Kestrel ends the connection over a longer block, so a client gains nothing by announcing one.
                _blockBytes = (type == Headers ? 0 : _blockBytes) + length;
                HeadBytes = Math.Clamp(_blockBytes, HeadBytes, 2 * HeadersBytesMax);
            }
        }
    }

    public void GiveUp() => _bytesToSkip = long.MaxValue;
}
