using System.Diagnostics;
using System.Runtime.CompilerServices;
using ShardedKv.Core.Meta;
using ShardedKv.Core.Requests;

namespace ShardedKv.Core.Typed;

/// <summary>Sends a request until it has a result or its time is over. A write is applied at most once.</summary>
/// <remarks>
/// A write that is sent twice needs a request ID, which costs two hashes at the region and a larger row on every
/// replica. A region of this process does its own retries, so the first attempt at most writes goes to it
/// without an ID. Another attempt follows only if the region says that the first one did nothing.
/// </remarks>
internal static class ReliableRequests
{
    /// <summary>One for the process, because the typed methods have no object of their own to keep it in.</summary>
    private static readonly WriteNumbers Numbers = new(TimeProvider.System);

    /// <summary>A cancelled write still awaits the answer to its attempt, though its caller does not. Otherwise each
    /// cancellation would leave a number unanswered, and so use up a session in the shards.</summary>
    private static readonly RetryPolicy Policy = new() { ReturnsWhenCancelled = true };

    /// <summary>With its ID, a <see cref="PutMany"/> is also sent again if only some of its puts have failed.</summary>
    private static readonly RetryPolicy OfManyPuts = Policy with { IsIdempotent = true };

    /// <param name="call">The transaction whose commit this is, which is told of the attempt under way.</param>
    /// <returns>A reply for which <see cref="KvReply.IsResult"/> holds, or one for each put of a
    /// <see cref="PutMany"/>.</returns>
    /// <exception cref="KvException">The request failed.</exception>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public static async ValueTask<KvReply> SendAsync(
        this KvStore store, KvRequest request, CancellationToken cancellation, UpdateTurns.Call? call = null)
    {
        cancellation.ThrowIfCancellationRequested();
        var (timeout, began) = (store.Timeout, Stopwatch.GetTimestamp());
        var reply = NeedsId(store, request) ? null
            : call is null ? await store.AskAsync(request, timeout, cancellation).ConfigureAwait(false)
            : await Follow(store.AskAsync(request, timeout, default), call, cancellation).ConfigureAwait(false);
        if (reply is not { IsResult: true })
        {
            var left = reply is null ? timeout : timeout - Stopwatch.GetElapsedTime(began);
            reply = await FinishAsync(store, request, reply, left, call, cancellation).ConfigureAwait(false);
        }

        if (request is KvWrite write)
        {
            RecentWrites.Add(write);
        }

        return reply.IsResult || (request is PutMany && reply is ManyAnswered)
            ? reply
            : throw FailureOf(store, request, reply, cancellation);
    }

    /// <summary>A request that collects the replies of several steps may end before its deadline with an unknown
    /// outcome.</summary>
    private static bool NeedsId(KvStore store, KvRequest request) => request is KvWrite
        && !(request is { Type.IsOperation: true } or Transaction { OutcomeOnly: true }
            && store.Region is { RetriesUntilDeadline: true });

    /// <param name="first">The failure of a first attempt without an ID; null if none was made.</param>
    private static Task<KvReply> FinishAsync(
        KvStore store, KvRequest request, KvReply? first, TimeSpan left, UpdateTurns.Call? call,
        CancellationToken cancellation)
    {
        if (request is not KvWrite write)
        {
            return new RetryLoop(Policy, left).ContinueAsync(store, request, first, cancellation);
        }

        // The shard has refused the region's writer ID, as it does after the machine was paused. Nothing was done.
        if (first is Rejected { Reason: RejectReason.SessionExpired or RejectReason.SessionInFuture })
        {
            (first, left) = (null, left < RetryPolicy.AttemptMin ? RetryPolicy.AttemptMin : left);
        }

        // After an unknown outcome, no shard could tell that a second attempt is the same write. And a write that is
        // too new for the cluster is so with an ID as well.
        return first is OutcomeUnknown or Rejected { Reason: RejectReason.FeatureLevel }
            ? Task.FromResult(first)
            : Follow(WriteAsync(store, write, first, left, cancellation), call, cancellation);
    }

    private static Task<KvReply> Follow(Task<KvReply> attempt, UpdateTurns.Call? call, CancellationToken cancellation)
    {
        call?.Commit = attempt;
        return attempt.WaitAsync(cancellation);
    }

    private static async Task<KvReply> WriteAsync(
        KvStore store, KvWrite write, KvReply? first, TimeSpan left, CancellationToken cancellation)
    {
        using var taken = Numbers.Take();
        var identified = write with { Id = new RequestId(Guid.NewGuid()), Number = taken.Number };
        var reply = await new RetryLoop(write is PutMany ? OfManyPuts : Policy, left)
            .ContinueAsync(store, identified, first, cancellation).ConfigureAwait(false);
        taken.IsAnswered = reply is not OutcomeUnknown;
        return reply;
    }

    private static KvException FailureOf(
        KvStore store, KvRequest request, KvReply reply, CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        if (reply is OutcomeUnknown unknown && request.Type.Subject == Subject.Operations && !request.Parts.Any())
        {
            // A transaction that only compares has changed nothing, whatever became of it.
            reply = new Unavailable(unknown.Reason);
        }

        var failure = KvFailures.Of(KvFailures.Describe(request), reply);
        return reply is Unavailable && KvReadiness.IsStarting(store)
            ? new KvUnavailableException(
                $"{failure.Message}. To wait longer for a store that is starting, first call WaitUntilReadyAsync.",
                reply)
            : failure;
    }
}
