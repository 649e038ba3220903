using ShardedKv.Core.Requests;

namespace ShardedKv.Http.Problems;

/// <summary>Turns a reply that is a failure into a problem: its type from the error table, and a detail.</summary>
internal static class ReplyProblems
{
    private const string BusyDetail =
        "The node or the shard is overloaded (too many requests, watches or recent Idempotency-Keys), "
        + "or a transaction has locked the key; this attempt did nothing. "
        + "Wait and retry. If this keeps happening, send fewer requests.";

    // Somebody has to make room.
    private static readonly TimeSpan OperatorTime = TimeSpan.FromSeconds(30);

    public static Problem KeyAbsent { get; } = new(ProblemTypes.NotFound, "The key is absent.");

    public static Problem Compacted { get; } = new(
        ProblemTypes.Compacted,
        "The store no longer has all changes since this token. List the watched keys again (GET /v1/kv?prefix=...), "
        + "then watch with since={the Session-Token of the first page}.");

    public static Problem MalformedExpiry { get; } = new(
        ProblemTypes.MalformedExpiresAfter,
        "expires-after must be never, or an integer with a unit from 1ms to 36525d, such as expires-after=30s, "
        + "expires-after=10m or expires-after=12h.");

    private static Problem ConditionOnAbsent { get; } = new(
        ProblemTypes.ConditionFailed, "The key is absent; nothing was changed.");

    /// <param name="isIdentified">The request had an Idempotency-Key.</param>
    public static Problem Of(KvReply reply, bool isIdentified = false)
    {
        // The store's reasons repeat keys and values as they came.
        var problem = ProblemOf(reply, isIdentified);
        var detail = QuotedText.Excerpt(problem.Detail, QuotedText.MessageCharactersMax);
        return problem.Saying(isIdentified ? OfThisAttempt(detail) : detail);
    }

    /// <summary>
    /// A write with an Idempotency-Key may be a retry of one that was done. The reason may come from a layer that
    /// does not know that.
    /// </summary>
    private static string OfThisAttempt(string reason) =>
        reason.Replace("nothing was done", "this attempt did nothing", StringComparison.Ordinal);

    private static Problem ProblemOf(KvReply reply, bool isIdentified) => reply switch
    {
        NotFound => KeyAbsent,
        Core.Requests.Compacted => Compacted,
        Busy busy => new(ProblemTypes.Of(reply), BusyDetail) { RetryAfter = busy.RetryAfter },
        NotLeader => Later(
            reply, "The leader of the key's group cannot be reached; this attempt did nothing. Retry later."),
        WrongShard wrong => Later(
            reply,
            $"The key's group does not serve its shard in configuration {wrong.Number.Value}; "
            + "this attempt did nothing. Retry later."),
        TooStale => Later(
            reply, "No reachable replica is recent enough for this read. Retry later, or allow an older value."),
        Unavailable unavailable => Later(reply, unavailable.Reason),
        ReadOnly { NodeRefusesWrites: true } refused =>
            new(ProblemTypes.Of(reply), refused.Reason) { NodeRefusesWrites = true },
        ReadOnly readOnly => new(ProblemTypes.Of(reply), readOnly.Reason) { RetryAfter = OperatorTime },
        OutcomeUnknown unknown => Open(unknown.Reason, isIdentified),
        ConditionFailed { Current: null } => ConditionOnAbsent,
        ConditionFailed { Current: { } current } =>
            new(ProblemTypes.Of(reply), $"The key is at revision {current.Revision.Value}; nothing was changed.")
            {
                Current = current,
            },
        TransactionRefused refused => Of(refused.Why, isIdentified).Concerning(refused.Key),
        RangePartlyDeleted partly => Of(partly.Why, isIdentified).AfterDeleting(partly.Count),
        Rejected rejected => ProblemOf(rejected, isIdentified),
        _ => throw new InvalidOperationException($"{reply.GetType().Name} is not an error"),
    };

    private static Problem ProblemOf(Rejected rejected, bool isIdentified) => rejected.Reason switch
    {
        RejectReason.ExpiryBounds => MalformedExpiry,
        RejectReason.RequestIdReused => new(
            ProblemTypes.Of(rejected),
            "This Idempotency-Key was already used for a different write to this key. "
            + "Use a new Idempotency-Key for each write."),

        // A client that numbers its writes has said that it has the answer, or the shard had no room for it.
        RejectReason.SessionWindow when isIdentified => new(
            ProblemTypes.AnswerForgotten,
            "This write was sent before, and the store no longer has its response; this attempt did nothing."),

        // The session is the region's own. An earlier try under it may have been applied before it was refused.
        RejectReason.SessionWindow or RejectReason.SessionExpired or RejectReason.SessionInFuture =>
            Open(rejected.Detail, isIdentified),
        _ => new(ProblemTypes.Of(rejected), rejected.Detail),
    };

    private static Problem Open(string reason, bool isIdentified) => new(
        ProblemTypes.OutcomeUnknown,
        isIdentified
            ? $"{reason.TrimEnd('.')}. It is safe to retry with the same Idempotency-Key, on any node: "
                + "the write is applied only once."
            : reason);

    public static Problem NotServing(string reason) =>
        new(ProblemTypes.NotReady, reason) { RetryAfter = ProblemTypes.ElectionTime };

    private static Problem Later(KvReply reply, string detail) =>
        new(ProblemTypes.Of(reply), detail) { RetryAfter = ProblemTypes.ElectionTime };
}
