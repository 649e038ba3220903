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
        "The store does not keep all changes any more that were to come next. List anew what you watch (GET /v1/kv?prefix=...), and go on with since={the Session-Token of its first answer}.");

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
        NotLeader => Later("no-leader", "No leader", "The key's group has no leader that could be reached; this attempt did nothing."),
        WrongShard wrong => Later(
            "wrong-shard", "The shard is moving", $"The key's shard is not served at {wrong.Number}; this attempt did nothing."),
        TooStale => Later("too-stale", "Too stale", "No replica as new as the read asks for could be reached."),
        Unavailable unavailable => Later("unavailable", "Unavailable", unavailable.Reason),
        ReadOnly readOnly => new Problem(507, "read-only", "Writes are refused", readOnly.Reason) { RetryAfter = OperatorTime },
        OutcomeUnknown unknown => Open(unknown.Reason, isIdentified),
        ConditionFailed { Current: null } => ConditionOnAbsent,
        ConditionFailed { Current: { } current } => new Problem(
            412, "condition-failed", "The condition failed",
            $"The key is at revision {current.Revision.Value}; nothing was changed.")
        { Current = current },
        TransactionRefused refused => Of(refused.Why, isIdentified).Concerning(refused.Key),
        Rejected { Reason: RejectReason.FeatureLevel } rejected => new Problem(501, "feature-level", "Not known everywhere yet", rejected.Detail),
        Rejected { Reason: RejectReason.KeyBounds } rejected => new Problem(413, "key-too-large", "The key is too large", rejected.Detail),
        Rejected { Reason: RejectReason.ValueBounds } rejected => new Problem(
            413, "value-too-large", "The value is too large", rejected.Detail),
        Rejected { Reason: RejectReason.ShardWritten } rejected => new Problem(409, "shard-written", "The shard was written to", rejected.Detail),
        Rejected { Reason: RejectReason.NotANumber } rejected => new Problem(409, "not-a-number", "The value is no number", rejected.Detail),
        Rejected { Reason: RejectReason.LockLost } rejected => new Problem(409, "lock-lost", "The lock is lost", rejected.Detail),
        Rejected { Reason: RejectReason.IsObject } rejected => new Problem(409, "is-object", "The value is too large for that", rejected.Detail),
        Rejected { Reason: RejectReason.LockLine } rejected => new Problem(409, "lock-line", "Too many wait for the lock", rejected.Detail),
        Rejected { Reason: RejectReason.SeveralShards } rejected => new Problem(400, "several-shards", "Keys of several shards", rejected.Detail),
        Rejected { Reason: RejectReason.BatchBounds } rejected => new Problem(413, "batch-too-large", "The batch is too large", rejected.Detail),
        Rejected { Reason: RejectReason.NumberRange } rejected => new Problem(409, "number-range", "The sum is beyond 64 bits", rejected.Detail),
        Rejected { Reason: RejectReason.OtherCluster } rejected => new Problem(409, "other-cluster", "A token of another cluster", rejected.Detail),
        Rejected { Reason: RejectReason.RequestIdReused } => new Problem(
            422, "idempotency-key-reused", "The Idempotency-Key was used for something else",
            "Another write of this key was asked for under this Idempotency-Key; a new one needs a new one."),
        Rejected { Reason: RejectReason.ExpiryBounds } => RequestProblems.MalformedExpiry,
        Rejected { Reason: RejectReason.Malformed } rejected => new Problem(400, "malformed", "Not understood", rejected.Detail),

        // Only a client that numbers its writes is told so, and it has said that it has the answer, or the shard had no room for it.
        Rejected { Reason: RejectReason.SessionWindow } when isIdentified => new Problem(
            410, "answer-forgotten", "The answer is forgotten", "The write was sent before, and its answer is not kept any more; this attempt did nothing."),

        // The session is the region's own. An earlier try under it may have been applied before it was refused.
        Rejected rejected => Open(rejected.Detail, isIdentified),
        _ => throw new InvalidOperationException($"{reply.GetType().Name} is not an error"),
    };

    private static Problem Open(string reason, bool isIdentified) => new(
        504, "outcome-unknown", "Outcome unknown",
        isIdentified ? $"{reason.TrimEnd('.')}. With the same Idempotency-Key it may be sent again, to any node, and is done once." : reason);

    public static Problem NotServing(string reason) => Later("not-ready", "Not ready", reason);

    private static Problem Later(string name, string title, string detail) =>
        new(503, name, title, detail) { RetryAfter = ElectionTime };
}
