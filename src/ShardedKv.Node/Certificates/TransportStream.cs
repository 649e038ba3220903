using System.Buffers;
using System.IO.Pipelines;
using System.Runtime.CompilerServices;
using ShardedKv.Node.Admission;

namespace ShardedKv.Node.Certificates;

/// <summary>A connection's pipes as the stream that <see cref="System.Net.Security.SslStream"/> needs.</summary>
/// <param name="client">Is told when the node waits for bytes, so that a stalled handshake counts as idle.</param>
internal sealed class TransportStream(IDuplexPipe transport, ClientConnection client) : Stream
{
    private readonly PipeReader _input = transport.Input;
    private readonly PipeWriter _output = transport.Output;

    public override bool CanRead => true;

    public override bool CanWrite => true;

    public override bool CanSeek => false;

    public override long Length => throw new NotSupportedException();

    public override long Position
    {
        get => throw new NotSupportedException();
        set => throw new NotSupportedException();
    }

    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        var read = _input.ReadAsync(cancellationToken);
        return read.IsCompletedSuccessfully ? new(Take(read.Result, buffer.Span)) : TakeLaterAsync(read, buffer);
    }

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder))]
    public override async ValueTask WriteAsync(
        ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        // A closed connection drops the bytes without an error. Kestrel learns of it from the socket.
        await _output.WriteAsync(buffer, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Every write is flushed already.</summary>
    public override Task FlushAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public override void Flush()
    {
    }

    /// <summary>SslStream writes only the alert of a failed handshake this way. It is sent with the close.</summary>
    public override void Write(byte[] buffer, int offset, int count) => _output.Write(buffer.AsSpan(offset, count));

    public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    private async ValueTask<int> TakeLaterAsync(ValueTask<ReadResult> read, Memory<byte> buffer)
    {
        client.IsReading = true;
        var result = await read.ConfigureAwait(false);
        client.IsReading = false;
        return Take(result, buffer.Span);
    }

    private int Take(in ReadResult result, Span<byte> buffer)
    {
        var count = (int)Math.Min(result.Buffer.Length, buffer.Length);
        var taken = result.Buffer.Slice(0, count);
        taken.CopyTo(buffer);
        _input.AdvanceTo(taken.End);
        return count;
    }
}
