using System.Security.Cryptography;
using ShardedKv.Core.Objects;
using ShardedKv.Node.Http.Problems;

namespace ShardedKv.Node.Http;

/// <summary>
/// A body that is compared with its <c>Content-Digest</c> as it is read. A wrong body throws instead of ending, so an
/// upload of it never changes its key. It can only be read forward and asynchronously.
/// </summary>
internal sealed class CheckedStream(Stream body, ReadOnlyMemory<byte> sha256) : Stream
{
    private readonly IncrementalHash _hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);

    public override bool CanRead => true;

    public override bool CanSeek => false;

    public override bool CanWrite => false;

    public override long Length => throw new NotSupportedException();

    public override long Position
    {
        get => throw new NotSupportedException();
        set => throw new NotSupportedException();
    }

    /// <exception cref="ObjectException">The body has ended, and has another digest.</exception>
    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        var read = await body.ReadAsync(buffer, cancellationToken).ConfigureAwait(false);
        _hash.AppendData(buffer.Span[..read]);
        if (read == 0 && !buffer.IsEmpty && _hash.GetCurrentHash() is var arrived
            && !sha256.Span.SequenceEqual(arrived))
        {
            throw new ObjectException(RequestProblems.WrongDigest(arrived, sha256.Span).Detail);
        }

        return read;
    }

    public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override void Flush()
    {
    }

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    protected override void Dispose(bool disposing)
    {
        _hash.Dispose();
        base.Dispose(disposing);
    }
}
