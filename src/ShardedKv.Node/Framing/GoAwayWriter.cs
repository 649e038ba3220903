using System.Buffers;
using System.IO.Pipelines;

namespace ShardedKv.Node.Framing;

/// <summary>The output of an HTTP/2 connection, which can ask the client to move to another connection.</summary>
/// <remarks>
/// When Kestrel is asked to close a connection, it can do so just before it has written the last answer, which is then
/// lost. So this writer adds the warning GOAWAY frame of RFC 9113 §6.8 itself, and the client closes the connection
/// once it has all its answers. Kestrel flushes only whole frames and header blocks, so the frame goes before a flush.
/// </remarks>
/// <param name="closeRequested">Once it is set, Kestrel sends its own GOAWAY, which no warning may follow.</param>
internal sealed class GoAwayWriter(PipeWriter output, CancellationToken closeRequested) : PipeWriter
{
    private volatile bool _isWanted;
    private bool _isSent;

    public override bool CanGetUnflushedBytes => output.CanGetUnflushedBytes;

    public override long UnflushedBytes => output.UnflushedBytes;

    /// <summary>A GOAWAY frame with the highest possible stream number and no error.</summary>
    private static ReadOnlySpan<byte> Warning => [0, 0, 8, 7, 0, 0, 0, 0, 0, 0x7F, 0xFF, 0xFF, 0xFF, 0, 0, 0, 0];

    /// <summary>Sends the frame with the connection's next output. Any thread may call.</summary>
    public void GoAway() => _isWanted = true;

    public override ValueTask<FlushResult> FlushAsync(CancellationToken cancellationToken = default)
    {
        if (_isWanted && !_isSent && !closeRequested.IsCancellationRequested)
        {
            _isSent = true;
            output.Write(Warning);
        }

        return output.FlushAsync(cancellationToken);
    }

    public override Memory<byte> GetMemory(int sizeHint = 0) => output.GetMemory(sizeHint);

    public override Span<byte> GetSpan(int sizeHint = 0) => output.GetSpan(sizeHint);

    public override void Advance(int bytes) => output.Advance(bytes);

    public override void CancelPendingFlush() => output.CancelPendingFlush();

    public override void Complete(Exception? exception = null) => output.Complete(exception);

    public override ValueTask CompleteAsync(Exception? exception = null) => output.CompleteAsync(exception);
}
