using ShardedKv.Core.Meta;
using ShardedKv.Core.Requests;

namespace ShardedKv.Core.Typed;

/// <summary>Sends a request until it has a result or its time is over. A write is applied at most once.</summary>
internal static class ReliableRequests
{
    /// <summary>One for the process, because the typed methods have no object of their own to keep it in.</summary>
    private static readonly WriteNumbers Numbers = new(TimeProvider.System);

    /// <summary>A cancelled write still awaits the answer to its attempt, though its caller does not. Otherwise each
    /// cancellation would leave a number unanswered, and so use up a session in the shards.</summary>
    private static readonly RetryPolicy Policy = new() { ReturnsWhenCancelled = true };

    /// <returns>A reply for which <see cref="KvReply.IsResult"/> holds.</returns>
    /// <exception cref="KvException">The request failed.</exception>
    public static async Task<KvReply> SendAsync(this KvStore store, KvRequest request, CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        var reply = await (request is KvWrite write
            ? WriteAsync(store, write, cancellation).WaitAsync(cancellation)
            : RetryAsync(store, request, cancellation)).ConfigureAwait(false);
        if (reply.IsResult)
        {
            return reply;
        }

        cancellation.ThrowIfCancellationRequested();
        if (reply is OutcomeUnknown unknown && request.Type.Subject == Subject.Operations && !request.Parts.Any())
        {
            // A transaction that only compares has changed nothing, whatever became of it.
            reply = new Unavailable(unknown.Reason);
        }

        throw KvFailures.Of(KvFailures.Describe(request), reply);
    }

    private static async Task<KvReply> WriteAsync(KvStore store, KvWrite write, CancellationToken cancellation)
    {
        using var taken = Numbers.Take();
        var identified = write with { Id = new RequestId(Guid.NewGuid()), Number = taken.Number };
        var reply = await RetryAsync(store, identified, cancellation).ConfigureAwait(false);
        taken.IsAnswered = reply is not OutcomeUnknown;

        // A cluster with nodes of the first release has no request ids.
        return reply is Rejected { Reason: RejectReason.FeatureLevel }
            ? await RetryAsync(store, write, cancellation).ConfigureAwait(false)
            : reply;
    }

    private static Task<KvReply> RetryAsync(KvStore store, KvRequest request, CancellationToken cancellation) =>
        new RetryLoop(Policy, store.Timeout).AskAsync(store, request, cancellation);
}
