using ShardedKv.Core.Requests;

namespace ShardedKv.Http.Problems;

/// <summary>The error table: every type of problem, its status and title, and the reply that it stands for.</summary>
/// <remarks>A node reads it from a reply to a problem, and a client from a problem to a reply. A name and its status
/// never change, because programs match them.</remarks>
internal static class ProblemTypes
{
    /// <summary>The usual wait before a retry.</summary>
    public static readonly TimeSpan ElectionTime = TimeSpan.FromSeconds(1);

    private static readonly Dictionary<string, ProblemType> ByName = new(StringComparer.Ordinal);
    private static readonly Dictionary<Type, ProblemType> ByReply = [];
    private static readonly Dictionary<RejectReason, ProblemType> ByReason = [];

    // Replies of the store.
    public static readonly ProblemType NotFound =
        For<NotFound>(404, "not-found", "Not found", _ => new NotFound(), "there is no such key.");

    public static readonly ProblemType Compacted = For<Compacted>(
        410, "compacted", "Changes are missing", _ => new Compacted(),
        "changes are missing; list the keys again, then watch from there.");

    public static readonly ProblemType ConditionFailed = For<ConditionFailed>(
        412, "condition-failed", "The condition failed", problem => new ConditionFailed(problem.Current),
        "the key has a different revision or value, or is absent. Nothing was changed.");

    public static readonly ProblemType Busy =
        For<Busy>(503, "busy", "Busy", problem => new Busy(problem.RetryAfter ?? ElectionTime));

    public static readonly ProblemType NoLeader = For<NotLeader>(503, "no-leader", "No leader", NothingDone);

    public static readonly ProblemType TooStale = For<TooStale>(503, "too-stale", "Too stale", _ => new TooStale(null));

    public static readonly ProblemType Unavailable = For<Unavailable>(503, "unavailable", "Unavailable", NothingDone);

    public static readonly ProblemType WrongShard =
        For<WrongShard>(503, "wrong-shard", "The shard is moving", NothingDone);

    public static readonly ProblemType OutcomeUnknown = For<OutcomeUnknown>(
        504, "outcome-unknown", "Outcome unknown", MayBeDone,
        "the write may have been applied. Retry with the same `Idempotency-Key`.");

    public static readonly ProblemType ReadOnly = For<ReadOnly>(
        507, "read-only", "Writes are refused",
        problem => new ReadOnly(problem.Detail) { NodeRefusesWrites = problem.NodeRefusesWrites },
        "too few of the key's replicas have free disk space to form a quorum, or this node refuses all writes "
        + "(`nodeRefusesWrites`).");

    // Rejections by the store.
    public static readonly ProblemType Malformed = For(RejectReason.Malformed, 400, "malformed", "Invalid request");

    public static readonly ProblemType MalformedExpiresAfter =
        For(RejectReason.ExpiryBounds, 400, "malformed-expires-after", "expires-after is not a duration");

    public static readonly ProblemType SeveralShards = For(
        RejectReason.SeveralShards, 400, "several-shards", "The keys are in different shards",
        "a batch has keys in more than one shard.");

    public static readonly ProblemType IsObject = For(
        RejectReason.IsObject, 409, "is-object", "Not supported for large values",
        "the operation does not support large values, and the placeholder that a listing shows for it cannot be "
        + "stored.");

    public static readonly ProblemType CollectionChanged = For(
        RejectReason.CollectionChanged, 409, "collection-changed", "The collection's indexes have changed",
        "a request of a typed collection rests on an outdated definition. The .NET client repeats it by itself.");

    public static readonly ProblemType LockLine = For(
        RejectReason.LockLine, 409, "lock-line", "Too many clients are waiting for the lock",
        "1,000 clients are already waiting for the lock.");

    public static readonly ProblemType LockLost =
        For(RejectReason.LockLost, 409, "lock-lost", "The lock was lost", "the lock token is no longer valid.");

    public static readonly ProblemType NotANumber = For(
        RejectReason.NotANumber, 409, "not-a-number", "The value is not a number", "the value cannot be incremented.");

    public static readonly ProblemType NumberRange = For(
        RejectReason.NumberRange, 409, "number-range", "The sum does not fit in 64 bits",
        "the value cannot be incremented.");

    public static readonly ProblemType OtherCluster = For(
        RejectReason.OtherCluster, 409, "other-cluster", "The token belongs to another cluster",
        "the session token belongs to another cluster.");

    public static readonly ProblemType ShardWritten = For(
        RejectReason.ShardWritten, 409, "shard-written", "The shard was written to",
        "the shard has already been written to.");

    public static readonly ProblemType BatchTooLarge =
        For(RejectReason.BatchBounds, 413, "batch-too-large", "The batch is too large", "a size limit was exceeded.");

    public static readonly ProblemType KeyTooLarge =
        For(RejectReason.KeyBounds, 413, "key-too-large", "The key is too large", "a size limit was exceeded.");

    public static readonly ProblemType ValueTooLarge =
        For(RejectReason.ValueBounds, 413, "value-too-large", "The value is too large", "a size limit was exceeded.");

    public static readonly ProblemType IdempotencyKeyReused = For(
        RejectReason.RequestIdReused, 422, "idempotency-key-reused",
        "The Idempotency-Key was used for a different request",
        "this `Idempotency-Key` was already used for a different request.");

    public static readonly ProblemType FeatureLevel = For(
        RejectReason.FeatureLevel, 501, "feature-level", "Unsupported until all nodes are upgraded",
        "the request is unsupported until all nodes are upgraded and the feature level has risen.");

    public static readonly ProblemType Unauthenticated = For(
        RejectReason.Unauthenticated, 401, "unauthenticated", "Not logged in",
        "the credentials are missing, wrong, expired or revoked.");

    public static readonly ProblemType Forbidden = For(
        RejectReason.Forbidden, 403, "forbidden", "Not allowed", "the user's roles do not allow the request.");

    // Problems that the HTTP server raises, and that have a meaning of their own for a client.
    public static readonly ProblemType RateLimited = Declare(
        429, "rate-limited", "Too many requests", problem => new Busy(problem.RetryAfter ?? ElectionTime),
        "the user has reached a rate limit, or has sent too many wrong passwords. Nothing was done.");

    public static readonly ProblemType Elsewhere = Declare(
        307, "elsewhere", "Another node leads the shard's group", NothingDone,
        "another node leads the shard's group, and this node cannot fetch the export from it.");

    public static readonly ProblemType UnknownOp = Declare(400, "unknown-op", "Unknown operation", NodeTooOld);

    public static readonly ProblemType NoSuchResource =
        Declare(404, "no-such-resource", "No such resource", NodeTooOld, "there is no such path or file.");

    public static readonly ProblemType BodyStalled = Declare(
        408, "body-stalled", "The body has stalled", NothingDone, "the body arrived too slowly, so nothing was done.");

    public static readonly ProblemType AnswerForgotten = Declare(
        410, "answer-forgotten", "The response is no longer available", MayBeDone,
        "this numbered write was already applied, and its response is no longer available.");

    public static readonly ProblemType BodyTooLarge = Declare(
        413, "body-too-large", "The body is too large",
        problem => new Rejected(RejectReason.ValueBounds, problem.Detail), "a size limit was exceeded.");

    public static readonly ProblemType NotConfirmed =
        Declare(503, "not-confirmed", "Not confirmed", NothingDone, "a quorum of the meta group did not respond.");

    public static readonly ProblemType RecoveryUnfinished = Declare(
        504, "recovery-unfinished", "The recovery did not finish", MayBeDone,
        "the recovery has begun, and `detail` says why it stopped. Get a new plan, and recover again.");

    public static readonly ProblemType NotKnownTaken = Declare(
        503, "not-known-taken", "The operation may or may not have been accepted", MayBeDone,
        "the change may or may not have been accepted. Retry with the same `Idempotency-Key`.");

    public static readonly ProblemType NotReady = Declare(
        503, "not-ready", "Not ready", NothingDone,
        "this node is not ready, for example because it has not received the cluster's metadata yet.");

    public static readonly ProblemType UploadBroken =
        Declare(503, "upload-broken", "The upload was interrupted", NothingDone);

    // Requests that the HTTP server refuses as they are.
    public static readonly ProblemType ConditionNotTaken =
        Invalid(400, "condition-not-taken", "This condition is not allowed here");
    public static readonly ProblemType EmptyKey = Invalid(400, "empty-key", "The key is empty");
    public static readonly ProblemType EmptyRange = Invalid(400, "empty-range", "No key is in the range");
    public static readonly ProblemType MalformedBatch = Invalid(400, "malformed-batch", "The batch is invalid");
    public static readonly ProblemType MalformedCondition = Invalid(400, "malformed-condition", "Invalid condition");
    public static readonly ProblemType MalformedDigest = Invalid(400, "malformed-digest", "Invalid digest");
    public static readonly ProblemType MalformedIdempotencyKey =
        Invalid(400, "malformed-idempotency-key", "Invalid Idempotency-Key");
    public static readonly ProblemType MalformedIfValue =
        Invalid(400, "malformed-if-value", "if-value is not base64url");
    public static readonly ProblemType MalformedKey64 = Invalid(400, "malformed-key64", "key64 is not base64url");
    public static readonly ProblemType MalformedLimit = Invalid(400, "malformed-limit", "Invalid limit");
    public static readonly ProblemType MalformedLock = Invalid(400, "malformed-lock", "The lock request is invalid");
    public static readonly ProblemType MalformedMaxStaleness =
        Invalid(400, "malformed-max-staleness", "max-staleness is not a duration");
    public static readonly ProblemType MalformedNumber = Invalid(400, "malformed-number", "Invalid increment");
    public static readonly ProblemType MalformedOffset = Invalid(400, "malformed-offset", "Invalid offset");
    public static readonly ProblemType MalformedPercentEncoding =
        Invalid(400, "malformed-percent-encoding", "Malformed percent encoding");
    public static readonly ProblemType MalformedRange = Invalid(400, "malformed-range", "The range is invalid");
    public static readonly ProblemType MalformedSessionToken =
        Invalid(400, "malformed-session-token", "Invalid session token");
    public static readonly ProblemType MalformedSince = Invalid(400, "malformed-since", "Invalid watch token");
    public static readonly ProblemType MalformedTimeout =
        Invalid(400, "malformed-timeout", "The timeout is not a duration");
    public static readonly ProblemType MalformedTransaction =
        Invalid(400, "malformed-transaction", "The transaction is invalid");
    public static readonly ProblemType MalformedWriteNumber =
        Invalid(400, "malformed-write-number", "Invalid Write-Number");
    public static readonly ProblemType MisplacedExpiresAfter =
        Invalid(400, "misplaced-expires-after", "expires-after is missing or not allowed here");
    public static readonly ProblemType MisplacedLockToken =
        Invalid(400, "misplaced-lock-token", "A lock token is not allowed here");
    public static readonly ProblemType MisplacedMaxStaleness =
        Invalid(400, "misplaced-max-staleness", "max-staleness and read=bounded require each other");
    public static readonly ProblemType MisplacedOffset =
        Invalid(400, "misplaced-offset", "Invalid attempt to resume an upload");
    public static readonly ProblemType PartialContent =
        Invalid(400, "partial-content", "Partial writes are not supported");
    public static readonly ProblemType ReadNotTaken = Invalid(400, "read-not-taken", "A read tier is not allowed here");
    public static readonly ProblemType RepeatedParameter =
        Invalid(400, "repeated-parameter", "Repeated query parameter");
    public static readonly ProblemType TwoConditions = Invalid(400, "two-conditions", "More than one condition");
    public static readonly ProblemType TwoKeys = Invalid(400, "two-keys", "The key is given twice");
    public static readonly ProblemType UnknownAsIs = Invalid(400, "unknown-as-is", "Unknown value of as-is");
    public static readonly ProblemType UnknownChoice = Invalid(400, "unknown-choice", "Unknown value of a parameter");
    public static readonly ProblemType UnknownContent = Invalid(400, "unknown-content", "Unknown content");
    public static readonly ProblemType UnknownFull = Invalid(400, "unknown-full", "Unknown value of full");
    public static readonly ProblemType UnknownOrder = Invalid(400, "unknown-order", "Unknown order");
    public static readonly ProblemType UnknownParameter = Invalid(400, "unknown-parameter", "Unknown query parameter");
    public static readonly ProblemType UnknownRead = Invalid(400, "unknown-read", "Unknown read tier");
    public static readonly ProblemType OtherSite = Invalid(403, "other-site", "Cross-site request refused");
    public static readonly ProblemType UnknownHost = Invalid(403, "unknown-host", "Unknown host name");
    public static readonly ProblemType NoSuchConfiguration =
        Invalid(404, "no-such-configuration", "No such configuration", "there is no configuration with this number.");
    public static readonly ProblemType NoSuchOperation = Invalid(
        404, "no-such-operation", "No such operation",
        "the operation was never submitted, or its record has been removed.");
    public static readonly ProblemType NoSuchShard =
        Invalid(404, "no-such-shard", "No such shard",
            "the newest configuration has no shard with this number, or with `as-is`, the node has none.");
    public static readonly ProblemType NoSuchData = Invalid(
        404, "no-such-data", "Not found", "the store does not have what the request names. `detail` says what.");
    public static readonly ProblemType Unconfirmed = Invalid(
        409, "unconfirmed", "Not confirmed yet",
        "nothing was changed. `detail` says what the request would do, and with `confirm=true` it does so.");
    public static readonly ProblemType DataRefused = Invalid(
        409, "data-refused", "Refused", "the request does not fit the stored data. `detail` says why.");
    public static readonly ProblemType CutGone =
        Invalid(410, "cut-gone", "The cut is gone", "no node keeps the shard for this cut any more; take a new cut.");
    public static readonly ProblemType MethodNotAllowed = Invalid(405, "method-not-allowed", "Method not allowed");
    public static readonly ProblemType Refused =
        Invalid(409, "refused", "Refused", "`detail` has the controller's reason.");
    public static readonly ProblemType AccessChangeRefused = Invalid(
        409, "access-change-refused", "The change is refused", "`detail` says why. Nothing was changed.");
    public static readonly ProblemType UploadRefused = Invalid(
        409, "upload-refused", "The upload is refused",
        "the body does not match its digest, or the upload cannot be completed; `detail` says why.");
    public static readonly ProblemType ContentInParts = Invalid(
        415, "content-in-parts", "Multipart bodies are not supported",
        "the body has a Content-Encoding or is multipart. Send the raw value.");
    public static readonly ProblemType EncodedContent = Invalid(
        415, "encoded-content", "Content-Encoding is not supported",
        "the body has a Content-Encoding or is multipart. Send the raw value.");
    public static readonly ProblemType RangeNotSatisfiable = Invalid(
        416, "range-not-satisfiable", "The range is outside the value",
        "the requested range starts after the end of the value.");
    public static readonly ProblemType NotANode =
        Invalid(421, "not-a-node", "This application is a client of the store");
    public static readonly ProblemType UnknownTransferEncoding = Invalid(
        501, "unknown-transfer-encoding", "Unknown transfer encoding",
        "the only supported transfer encoding is chunked.");

    public static IEnumerable<ProblemType> All => ByName.Values;

    /// <returns>Null if this program knows no problem with this name and status.</returns>
    public static ProblemType? Find(int status, string name) =>
        ByName.TryGetValue(name, out var type) && type.Status == status ? type : null;

    /// <summary>The problem by which a node reports this reply.</summary>
    /// <exception cref="ArgumentException">The table has no problem for it.</exception>
    public static ProblemType Of(KvReply reply) =>
        (reply is Rejected rejected
            ? ByReason.GetValueOrDefault(rejected.Reason)
            : ByReply.GetValueOrDefault(reply.GetType()))
        ?? throw new ArgumentException($"No HTTP problem stands for the reply {reply}.", nameof(reply));

    private static Unavailable NothingDone(ReceivedProblem problem) => UnavailableReplies.Received(problem.Detail);

    private static OutcomeUnknown MayBeDone(ReceivedProblem problem) => new(problem.Detail);

    private static Rejected NodeTooOld(ReceivedProblem problem) =>
        new(RejectReason.FeatureLevel, "the node runs an earlier version that does not support this request");

    private static ProblemType For<TReply>(
        int status, string name, string title, Func<ReceivedProblem, KvReply> reply, string? description = null)
        where TReply : KvReply => ByReply[typeof(TReply)] = Declare(status, name, title, reply, description);

    private static ProblemType For(
        RejectReason reason, int status, string name, string title, string? description = null) =>
        ByReason[reason] = Declare(status, name, title, problem => new Rejected(reason, problem.Detail), description);

    private static ProblemType Invalid(int status, string name, string title, string? description = null) =>
        Declare(status, name, title, problem => new Rejected(RejectReason.Malformed, problem.Detail), description);

    private static ProblemType Declare(
        int status, string name, string title, Func<ReceivedProblem, KvReply> reply, string? description = null)
    {
        ByName.Add(name, new ProblemType(status, name, title, reply, description));
        return ByName[name];
    }
}
