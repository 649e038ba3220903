using ShardedKv.Core.Requests;
using ShardedKv.Core.Routing;
using ShardedKv.Engine.Transactions;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Routing;

/// <summary>When a replica's reply is the answer to a request, and when the request is asked again.</summary>
internal static class FinalReply
{
    /// <returns>What the client is told; null: nothing yet.</returns>
    public static KvReply? Of<TClient>(PendingRequest<TClient> request, KvReply reply, MonotonicTime now) => reply switch
    {
        // No other attempt is open. What only an operator can change is said at once, not at the deadline.
        ReadOnly when !request.MayBeDone => reply,

        // There will be no room by then, and at the deadline it could not be said that nothing was done.
        Busy busy when IsTooLate(request, busy.RetryAfter, now) => reply,
        KeyLocked when IsTooLate(request, KeyLocked.RetryAfter, now) => reply,

        // The request that this is a part of does not wait for a locked key: it goes on as a transaction.
        KeyLocked when request.Attempts >= request.Whole?.Coordinator!.LockedAttemptsMax => reply,
        KeyLocked when request is { MayBeDone: false, Whole.Coordinator.GivesWay: true } => reply,

        // An attempt before may have been applied and its answer lost; the session that would say so is gone.
        Rejected { Reason: RejectReason.SessionExpired or RejectReason.SessionWindow or RejectReason.SessionInFuture } refused when request.MayBeDone =>
            new OutcomeUnknown($"an earlier attempt may have been applied, and now {refused.Detail}"),
        _ => reply.MaySendAgain ? null : reply,
    };

    private static bool IsTooLate<TClient>(PendingRequest<TClient> request, TimeSpan pause, MonotonicTime now) =>
        !request.MayBeDone && now.Milliseconds + pause.TotalMilliseconds > request.Deadline;
}
