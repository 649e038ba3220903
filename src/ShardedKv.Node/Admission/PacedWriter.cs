using System.IO.Pipelines;
using Microsoft.AspNetCore.Http.Features;

namespace ShardedKv.Node.Admission;

/// <summary>A response's body, with the time that the node waits to send it counted against the client.</summary>
internal sealed class PacedWriter(IHttpResponseBodyFeature body, RequestMemory request) : PipeWriter
{
    /// <summary>The server copies whatever it is given at once, and tells of no progress within it.</summary>
    private const int PieceBytes = 128 * 1024;

    private long _unflushed;

    public override Memory<byte> GetMemory(int sizeHint = 0) => body.Writer.GetMemory(sizeHint);

    public override Span<byte> GetSpan(int sizeHint = 0) => body.Writer.GetSpan(sizeHint);

    public override void Advance(int bytes)
    {
        _unflushed += bytes;
        body.Writer.Advance(bytes);
    }

    public override ValueTask<FlushResult> FlushAsync(CancellationToken cancellationToken = default)
    {
        var bytes = _unflushed;
        _unflushed = 0;
        return Sent(body.Writer.FlushAsync(cancellationToken), bytes);
    }

    public override ValueTask<FlushResult> WriteAsync(
        ReadOnlyMemory<byte> source, CancellationToken cancellationToken = default) => source.Length <= PieceBytes
        ? Sent(body.Writer.WriteAsync(source, cancellationToken), source.Length)
        : WriteInPiecesAsync(source, cancellationToken);

    public override void CancelPendingFlush() => body.Writer.CancelPendingFlush();

    public override void Complete(Exception? exception = null) => body.Writer.Complete(exception);

    private async ValueTask<FlushResult> WriteInPiecesAsync(ReadOnlyMemory<byte> source, CancellationToken cancellation)
    {
        FlushResult result = default;
        for (var at = 0; at < source.Length && !result.IsCompleted && !result.IsCanceled; at += PieceBytes)
        {
            result = await WriteAsync(source.Slice(at, Math.Min(PieceBytes, source.Length - at)), cancellation)
                .ConfigureAwait(false);
        }

        return result;
    }

    private ValueTask<FlushResult> Sent(ValueTask<FlushResult> flush, long bytes)
    {
        request.Pace.Moved(bytes);
        return flush.IsCompleted ? flush : request.WaitForClientAsync(flush);
    }
}
