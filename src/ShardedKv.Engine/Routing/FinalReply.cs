using ShardedKv.Core.Requests;
using ShardedKv.Engine.Transactions;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Routing;

/// <summary>Decides whether a replica's reply ends a request, or the request is retried.</summary>
internal static class FinalReply
{
    /// <returns>The final reply, or null if the request is to be retried.</returns>
    public static KvReply? Of<TClient>(PendingRequest<TClient> request, KvReply reply, MonotonicTime now) => reply switch
    {
        // No earlier attempt can still be applied. Only an operator can end this condition, so it is reported at once
        // instead of at the deadline.
        ReadOnly when !request.MayBeApplied => reply,

        // The suggested retry would come after the deadline. Ending now lets the client know that nothing was done,
        // which might be unknown at the deadline.
        Busy busy when IsTooLate(request, busy.RetryAfter, now) => reply,
        KeyLocked when IsTooLate(request, KeyLocked.RetryAfter, now) => reply,

        // The coordinator of this part does not wait for a locked key, and decides itself how to go on.
        KeyLocked when request.Attempts >= request.ParentRequest?.Coordinator!.LockedAttemptsMax => reply,
        KeyLocked when request is { MayBeApplied: false, ParentRequest.Coordinator.FailsFastOnLock: true } => reply,

        // An earlier attempt may have been applied and its reply lost, and the session that could tell is gone.
        Rejected
        {
            Reason: RejectReason.SessionExpired or RejectReason.SessionWindow
            or RejectReason.SessionInFuture
        } refused when request.MayBeApplied =>
            new OutcomeUnknown($"an earlier attempt may have been applied, and now {refused.Detail}"),
        _ => reply.MaySendAgain ? null : reply,
    };

    private static bool IsTooLate<TClient>(PendingRequest<TClient> request, TimeSpan pause, MonotonicTime now) =>
        !request.MayBeApplied && now.Milliseconds + pause.TotalMilliseconds > request.Deadline;
}
