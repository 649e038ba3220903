using ShardedKv.Core.Requests;

namespace ShardedKv.Node.Http.Problems;

/// <summary>The store's refusals as HTTP has them: 503 where the same request may be sent again, 504 where it may have been done.</summary>
internal static class ReplyProblems
{
    private const string BusyDetail =
        "The node or the shard is overloaded (too many requests, watches or recent Idempotency-Keys), "
        + "or a transaction has locked the key; this attempt did nothing. "
        + "Wait and retry. If this keeps happening, send fewer requests.";

    private static readonly TimeSpan ElectionTime = TimeSpan.FromSeconds(1);

    // Somebody has to make room.
    private static readonly TimeSpan OperatorTime = TimeSpan.FromSeconds(30);

    public static Problem KeyAbsent { get; } = new(404, "not-found", "Not found", "The key is absent.");

    public static Problem Compacted { get; } = new(
        410, "compacted", "Changes are missing",
        "The store no longer has all changes since this token. List the watched keys again (GET /v1/kv?prefix=...), "
        + "then watch with since={the Session-Token of the first page}.");

    private static Problem ConditionOnAbsent { get; } = new(
        412, "condition-failed", "The condition failed", "The key is absent; nothing was changed.");

    /// <param name="isIdentified">The request had an Idempotency-Key.</param>
    public static Problem Of(KvReply reply, bool isIdentified = false)
    {
        // The store's reasons repeat keys and values as they came.
        var problem = ProblemOf(reply, isIdentified);
        var detail = QuotedText.Excerpt(problem.Detail, QuotedText.MessageCharactersMax);
        return problem.Saying(isIdentified ? OfThisAttempt(detail) : detail);
    }

    /// <summary>
    /// A write with an Idempotency-Key may be a retry of one that was done. The reason may come from a node of an
    /// earlier version, whose wording does not allow for that.
    /// </summary>
    private static string OfThisAttempt(string reason) =>
        reason.Replace("nothing was done", "this attempt did nothing", StringComparison.Ordinal);

    private static Problem ProblemOf(KvReply reply, bool isIdentified) => reply switch
    {
        NotFound => KeyAbsent,
        Core.Requests.Compacted => Compacted,
        Busy busy => new Problem(503, "busy", "Busy", BusyDetail) { RetryAfter = busy.RetryAfter },
        NotLeader => Later(
            "no-leader", "No leader",
            "The leader of the key's group cannot be reached; this attempt did nothing. Retry later."),
        WrongShard wrong => Later(
            "wrong-shard", "The shard is moving",
            $"The key's group does not serve its shard in configuration {wrong.Number.Value}; "
            + "this attempt did nothing. Retry later."),
        TooStale => Later(
            "too-stale", "Too stale",
            "No reachable replica is recent enough for this read. Retry later, or allow an older value."),
        Unavailable unavailable => Later("unavailable", "Unavailable", unavailable.Reason),
        ReadOnly readOnly => new Problem(507, "read-only", "Writes are refused", readOnly.Reason) { RetryAfter = OperatorTime },
        OutcomeUnknown unknown => Open(unknown.Reason, isIdentified),
        ConditionFailed { Current: null } => ConditionOnAbsent,
        ConditionFailed { Current: { } current } => new Problem(
            412, "condition-failed", "The condition failed",
            $"The key is at revision {current.Revision.Value}; nothing was changed.")
        { Current = current },
        TransactionRefused refused => Of(refused.Why, isIdentified).Concerning(refused.Key),
        Rejected { Reason: RejectReason.FeatureLevel } rejected => new Problem(
            501, "feature-level", "Unsupported until all nodes are upgraded", rejected.Detail),
        Rejected { Reason: RejectReason.KeyBounds } rejected => new Problem(413, "key-too-large", "The key is too large", rejected.Detail),
        Rejected { Reason: RejectReason.ValueBounds } rejected => new Problem(
            413, "value-too-large", "The value is too large", rejected.Detail),
        Rejected { Reason: RejectReason.ShardWritten } rejected => new Problem(409, "shard-written", "The shard was written to", rejected.Detail),
        Rejected { Reason: RejectReason.NotANumber } rejected => new Problem(
            409, "not-a-number", "The value is not a number", rejected.Detail),
        Rejected { Reason: RejectReason.LockLost } rejected => new Problem(
            409, "lock-lost", "The lock was lost", rejected.Detail),
        Rejected { Reason: RejectReason.IsObject } rejected => new Problem(
            409, "is-object", "Not supported for large values", rejected.Detail),
        Rejected { Reason: RejectReason.LockLine } rejected => new Problem(
            409, "lock-line", "Too many clients are waiting for the lock", rejected.Detail),
        Rejected { Reason: RejectReason.SeveralShards } rejected => new Problem(
            400, "several-shards", "The keys are in different shards", rejected.Detail),
        Rejected { Reason: RejectReason.BatchBounds } rejected => new Problem(413, "batch-too-large", "The batch is too large", rejected.Detail),
        Rejected { Reason: RejectReason.NumberRange } rejected => new Problem(
            409, "number-range", "The sum does not fit in 64 bits", rejected.Detail),
        Rejected { Reason: RejectReason.OtherCluster } rejected => new Problem(
            409, "other-cluster", "The token belongs to another cluster", rejected.Detail),
        Rejected { Reason: RejectReason.RequestIdReused } => new Problem(
            422, "idempotency-key-reused", "The Idempotency-Key was used for a different request",
            "This Idempotency-Key was already used for a different write to this key. "
            + "Use a new Idempotency-Key for each write."),
        Rejected { Reason: RejectReason.ExpiryBounds } => RequestProblems.MalformedExpiry,
        Rejected { Reason: RejectReason.Malformed } rejected => new Problem(
            400, "malformed", "Invalid request", rejected.Detail),

        // Only a client that numbers its writes is told so, and it has said that it has the answer, or the shard had no room for it.
        Rejected { Reason: RejectReason.SessionWindow } when isIdentified => new Problem(
            410, "answer-forgotten", "The response is no longer available",
            "This write was sent before, and the store no longer has its response; this attempt did nothing."),

        // The session is the region's own. An earlier try under it may have been applied before it was refused.
        Rejected rejected => Open(rejected.Detail, isIdentified),
        _ => throw new InvalidOperationException($"{reply.GetType().Name} is not an error"),
    };

    private static Problem Open(string reason, bool isIdentified) => new(
        504, "outcome-unknown", "Outcome unknown",
        isIdentified
            ? $"{reason.TrimEnd('.')}. It is safe to retry with the same Idempotency-Key, on any node: "
                + "the write is applied only once."
            : reason);

    public static Problem NotServing(string reason) => Later("not-ready", "Not ready", reason);

    private static Problem Later(string name, string title, string detail) =>
        new(503, name, title, detail) { RetryAfter = ElectionTime };
}
