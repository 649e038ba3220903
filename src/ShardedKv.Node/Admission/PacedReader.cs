using System.IO.Pipelines;
using Microsoft.AspNetCore.Http.Features;

namespace ShardedKv.Node.Admission;

/// <summary>A request's body, with the time that the node waits for it counted against the client.</summary>
internal sealed class PacedReader(IRequestBodyPipeFeature body, RequestMemory request) : PipeReader
{
    public override async ValueTask<ReadResult> ReadAsync(CancellationToken cancellationToken = default)
    {
        var read = body.Reader.ReadAsync(cancellationToken);
        var result = read.IsCompleted
            ? await read.ConfigureAwait(false)
            : await request.WaitForClientAsync(read).ConfigureAwait(false);
        request.Pace.Moved(result.Buffer.Length);
        return result;
    }

    public override bool TryRead(out ReadResult result) => body.Reader.TryRead(out result);

    public override void AdvanceTo(SequencePosition consumed) => body.Reader.AdvanceTo(consumed);

    public override void AdvanceTo(SequencePosition consumed, SequencePosition examined) =>
        body.Reader.AdvanceTo(consumed, examined);

    public override void CancelPendingRead() => body.Reader.CancelPendingRead();

    public override void Complete(Exception? exception = null) => body.Reader.Complete(exception);
}
