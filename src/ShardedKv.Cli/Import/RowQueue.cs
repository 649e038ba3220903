using System.Text;
using System.Threading.Channels;
using ShardedKv.Cli.Terminal;

namespace ShardedKv.Cli.Import;

/// <summary>Reads rows a little ahead on a thread of its own, because a read from a pipe cannot be cancelled.</summary>
internal sealed class RowQueue : IDisposable
{
    private const int BatchRowsMax = 500;
    private const int BatchBytesMax = 512 * 1024;
    private const int BatchesMax = 2;

    private readonly Channel<Queue<ImportRow>> _batches = Channel.CreateBounded<Queue<ImportRow>>(BatchesMax);
    private Queue<ImportRow> _batch = new();

    public RowQueue(IEnumerable<ImportRow> rows) =>
        new Thread(() => Fill(rows)) { IsBackground = true, Name = "import" }.Start();

    /// <returns>The next row, which stays in the queue; null at the end.</returns>
    /// <exception cref="UsageException">The next row is wrong, or cannot be read.</exception>
    public async ValueTask<ImportRow?> PeekAsync(CancellationToken cancellation)
    {
        while (_batch.Count == 0 && await _batches.Reader.WaitToReadAsync(cancellation).ConfigureAwait(false))
        {
            _batch = await _batches.Reader.ReadAsync(cancellation).ConfigureAwait(false);
        }

        return _batch.TryPeek(out var row) ? row : null;
    }

    /// <summary>Removes the row that <see cref="PeekAsync"/> has returned.</summary>
    public void Drop() => _batch.Dequeue();

    /// <inheritdoc cref="PeekAsync"/>
    /// <returns>Null at the end.</returns>
    public async ValueTask<ImportRow?> TakeAsync(CancellationToken cancellation) =>
        await PeekAsync(cancellation).ConfigureAwait(false) is null ? null : _batch.Dequeue();

    public void Dispose() => _batches.Writer.TryComplete();

    private void Fill(IEnumerable<ImportRow> rows)
    {
        var (batch, bytes) = (new Queue<ImportRow>(), 0);
        Exception? end = null;
        try
        {
            foreach (var row in rows)
            {
                batch.Enqueue(row);
                bytes += row.Bytes;
                if (batch.Count == BatchRowsMax || bytes >= BatchBytesMax)
                {
                    if (!Offer(batch))
                    {
                        return;
                    }

                    (batch, bytes) = (new Queue<ImportRow>(), 0);
                }
            }
        }
        catch (Exception failure)
        {
            end = failure switch
            {
                IOException or UnauthorizedAccessException =>
                    new UsageException($"The input cannot be read: {failure.Message}"),
                DecoderFallbackException => new UsageException(
                    $"The input cannot be read: {failure.Message}. Name the file's encoding, as in "
                    + "--encoding windows-1252 or utf-16, or put binary data in key64 and value64, as base64."),
                _ => failure,
            };
        }

        Offer(batch);
        _batches.Writer.TryComplete(end);
    }

    /// <returns>False if nobody takes rows any more.</returns>
    private bool Offer(Queue<ImportRow> batch) =>
        _batches.Writer.WaitToWriteAsync().AsTask().GetAwaiter().GetResult() && _batches.Writer.TryWrite(batch);
}
