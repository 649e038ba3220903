using ShardedKv.Core.Requests;

namespace ShardedKv.Actors.Metrics;

/// <summary>What metrics and traces call requests and their outcomes.</summary>
internal static class RequestWords
{
    public static string KindOf(KvRequest request) => request switch
    {
        Get => "get",
        Scan => "scan",
        Watch => "watch",
        GetMany => "get-many",
        PutMany => "put-many",
        Put => "put",
        Append => "append",
        CompareAndSet => "cas",
        PutHash => "puthash",
        Increment => "increment",
        Batch => "batch",
        Transaction => "transaction",
        Delete or CompareAndDelete => "delete",
        Expire => "expire",
        AcquireLock or RenewLock or ReleaseLock or GetLock => "lock",
        _ => "restore",
    };

    /// <summary>The first four are the store's own answers; with the others the client did not get what it asked for, whatever it asked. Of many keys it is that of the first that the
    /// store did not do.</summary>
    public static string OutcomeOf(KvReply reply) => reply switch
    {
        Done or Found or Scanned or Replaced or Counted or BatchDone or TransactionDone { Conflict: null } or Restored or LockHeld or LockReleased => "ok",
        ManyAnswered many => many.Replies.Select(OutcomeOf).FirstOrDefault(outcome => outcome is not ("ok" or "absent")) ?? "ok",
        Watched => "ok",
        Compacted => "rejected",
        NotFound => "absent",
        ConditionFailed or TransactionDone or LockTaken or LockLost => "condition-failed",
        Rejected or TransactionRefused => "rejected",
        Busy => "busy",
        ReadOnly => "no-room",
        OutcomeUnknown => "unknown",
        _ => "unavailable",
    };

    /// <summary>The client did not get an answer from the store.</summary>
    public static bool IsFailure(string outcome) => outcome is "busy" or "no-room" or "unavailable" or "unknown";
}
