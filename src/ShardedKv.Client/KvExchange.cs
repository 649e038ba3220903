using System.Buffers.Text;
using System.Globalization;
using System.Runtime.InteropServices;
using System.Text;
using ShardedKv.Client.Http;
using ShardedKv.Core.Requests;

namespace ShardedKv.Client;

/// <summary>A key's requests as HTTP has them, and its answers as replies.</summary>
internal static class KvExchange
{
    private const string ForeignAnswer =
        "the response does not match the request: it did not come from a node of this store, or a proxy changed it";

    private static readonly TimeSpan ElectionTime = TimeSpan.FromSeconds(1);

    public static NodeRequest Of(KvRequest request)
    {
        if (request is Scan scan)
        {
            return new NodeRequest(HttpMethod.Get, ScanExchange.TargetOf(scan) + TierOf(scan.Tier)) { TakesTimeout = true };
        }

        if (request is Watch watch)
        {
            return WatchExchange.Of(watch) with { TakesTimeout = true, IsPolled = watch.From is not null };
        }

        if (request is Batch batch)
        {
            return new NodeRequest(HttpMethod.Post, "/v1/batch", BatchExchange.Write(batch)) { TakesTimeout = true };
        }

        if (request is Transaction transaction)
        {
            return new NodeRequest(HttpMethod.Post, "/v1/transaction", TransactionExchange.Write(transaction)) { TakesTimeout = true };
        }

        if ((LockExchange.Of(request) ?? ManyExchange.Of(request)) is { } many)
        {
            return many with { TakesTimeout = true };
        }

        return request.Type.IsOperation
            ? OfOperation(request) with { TakesTimeout = true }
            : throw new ArgumentException($"The HTTP client cannot send a {request.GetType().Name}.", nameof(request));
    }

    private static NodeRequest OfOperation(KvRequest request)
    {
        // Base64url needs no escaping, and no proxy or Uri finds dots or slashes in it to tidy up.
        var target = "/v1/kv?key64=" + Base64Url.EncodeToString(request.Key.Span);
        if (request.ReadAt is { } tier)
        {
            return new NodeRequest(HttpMethod.Get, target + TierOf(tier)).With("Object", "head");
        }

        var (type, operands) = (request.Type, request.Operands);
        var method = HttpMethod.Parse(KeyOperations.MethodOf(type));
        var isPosted = method == HttpMethod.Post;
        target += isPosted ? "&op=" + type.Name : "";
        target += isPosted && type.Has(OperandKinds.Expiry) && operands.ExpiresAfter is null
            ? "&expires-after=never"
            : ExpiryOf(operands.ExpiresAfter);
        var body = type.Has(OperandKinds.Number)
            ? Encoding.ASCII.GetBytes(operands.Number.ToString(CultureInfo.InvariantCulture))
            : operands.Value;
        var http = method == HttpMethod.Delete
            ? new NodeRequest(method, target)
            : new NodeRequest(method, target, body);
        return type.Has(OperandKinds.Condition) ? Under(operands.Condition!, http) : http;
    }

    private static NodeRequest Under(Condition condition, NodeRequest request) => condition switch
    {
        IfRevision at => request.With("If-Match", string.Create(CultureInfo.InvariantCulture, $"\"{at.Revision.Value}\"")),
        IfPresent => request.With("If-Match", "*"),
        IfAbsent => request.With("If-None-Match", "*"),
        IfValue expected => request with { Target = request.Target + "&if-value=" + Base64Url.EncodeToString(expected.Value.Span) },
        _ => throw new ArgumentException(
            $"The condition {condition.GetType().Name} is not supported over HTTP.", nameof(condition)),
    };

    /// <returns>Null unless the request itself has one.</returns>
    public static string? TokenOf(KvRequest request) =>
        request.ReadAt is ReadTier.SessionTier { Token.IsEmpty: false } session ? session.Token.ToText() : null;

    public static KvAnswer Read(KvRequest request, NodeAnswer answer) => answer switch
    {
        NodeAnswer.Unreachable unreachable => new KvAnswer(new Unavailable("no node can be reached: " + unreachable.Reason)) { Problem = answer.Foreign },
        NodeAnswer.Lost lost when request.IsWrite => new KvAnswer(new OutcomeUnknown(lost.Reason)) { Problem = answer.Foreign },
        NodeAnswer.Lost lost => new KvAnswer(new Unavailable("no node answers: " + lost.Reason)) { Problem = answer.Foreign },
        NodeAnswer.Answered { IsSuccess: true } done => new KvAnswer(Success(request, done)) { SessionToken = done.Token },
        NodeAnswer.Answered { Problem: var problem } refused => new KvAnswer(Refusal(request, problem)) { Problem = problem, SessionToken = refused.Token },
        _ => throw new InvalidOperationException("Unexpected kind of answer."),
    };

    private static string ExpiryOf(TimeSpan? after) =>
        after is { } time ? string.Create(CultureInfo.InvariantCulture, $"&expires-after={(long)Math.Ceiling(time.TotalMilliseconds)}ms") : "";

    internal static string TierOf(ReadTier tier) => tier switch
    {
        ReadTier.LinearizableTier => "",
        ReadTier.LeaseTier => "&read=lease",
        ReadTier.SessionTier => "&read=session",
        ReadTier.BoundedTier bounded => string.Create(CultureInfo.InvariantCulture, $"&read=bounded&max-staleness={(long)bounded.StalenessMax.TotalMilliseconds}ms"),
        ReadTier.EventualTier => "&read=eventual",
        _ => throw new ArgumentException(
            $"The read tier {tier.GetType().Name} is not supported over HTTP.", nameof(tier)),
    };

    private static KvReply Success(KvRequest request, NodeAnswer.Answered answer)
    {
        if (request is Scan)
        {
            return ScanExchange.Read(MemoryMarshal.AsMemory(answer.Body)) is { } shown
                ? shown with { Seen = SeenOf(answer) }
                : new Unavailable(ForeignAnswer);
        }

        if (request is Watch)
        {
            return WatchExchange.Read(answer.Body) is { } news ? news : new Unavailable(ForeignAnswer);
        }

        if (request is Batch batch)
        {
            return BatchExchange.Read(batch, answer.Body, Refusal) is { } done
                ? done
                : new OutcomeUnknown("the response has no replies; a proxy may have changed it");
        }

        if (request is Transaction transaction)
        {
            return TransactionExchange.Read(transaction, answer.Body, Refusal) is { } done
                ? done with { Seen = SeenOf(answer) }
                : new OutcomeUnknown("the response has no replies; a proxy may have changed it");
        }

        if (request.Type.Subject == Subject.Lock)
        {
            return LockExchange.Read(request, answer.Body) is { } known ? known
                : request.IsWrite ? new OutcomeUnknown(ForeignAnswer)
                : new Unavailable(ForeignAnswer);
        }

        if (request is GetMany or PutMany)
        {
            return ManyExchange.Read(request, answer, Refusal);
        }

        if (!long.TryParse(answer.ETag.AsSpan().Trim('"'), NumberStyles.None, CultureInfo.InvariantCulture, out var number)
            || KeyOperations.ReplyOf(request.Type, new Revision(number), answer.Body, answer.ExpiresIn)
                is not { } reply)
        {
            const string Foreign =
                "the response has no revision: it did not come from a node of this store, or a proxy changed it";
            return request.IsWrite ? new OutcomeUnknown(Foreign) : new Unavailable(Foreign);
        }

        return reply;
    }

    public static SessionToken SeenOf(NodeAnswer.Answered answer) => SessionToken.TryParse(answer.Token ?? "", out var seen) ? seen : SessionToken.Empty;

    private static KvReply Refusal(KvRequest request, ProblemDocument problem) =>
        WhyOf(request, problem) is var why && request is Transaction && problem.Key is { } key && why is Rejected rejected ? new TransactionRefused(key, rejected) : why;

    private static KvReply WhyOf(KvRequest request, ProblemDocument problem) => (problem.Status, problem.Name) switch
    {
        (var status, "") when ForeignAnswers.IsRefusal(status) =>
            new Rejected(RejectReason.Malformed, problem.ToString()),
        (_, "") => request.IsWrite ? new OutcomeUnknown(ForeignAnswer) : new Unavailable(ForeignAnswer),
        (404, "no-such-resource") or (400, "unknown-op") => new Rejected(
            RejectReason.FeatureLevel, "the node runs an earlier version that does not support this request"),
        (404, "not-found") => new NotFound(),
        (410, "compacted") => new Compacted(),
        (410, _) => new OutcomeUnknown(problem.Detail),
        (412, _) => new ConditionFailed(problem.Revision is { } revision ? new PresentValue(new Revision(revision), problem.Value) : null),
        (503, "busy") => new Busy(problem.RetryAfter ?? ElectionTime),
        (503, "too-stale") => new TooStale(null),
        (503, _) => new Unavailable(problem.Detail),
        (507, _) => new ReadOnly(problem.Detail),
        (501, _) => new Rejected(RejectReason.FeatureLevel, problem.Detail),
        (409, "not-a-number") => new Rejected(RejectReason.NotANumber, problem.Detail),
        (409, "lock-lost") => new Rejected(RejectReason.LockLost, problem.Detail),
        (409, "is-object") => new Rejected(RejectReason.IsObject, problem.Detail),
        (409, "lock-line") => new Rejected(RejectReason.LockLine, problem.Detail),
        (409, "number-range") => new Rejected(RejectReason.NumberRange, problem.Detail),
        (400, "malformed-expires-after") => new Rejected(RejectReason.ExpiryBounds, problem.Detail),
        (409, "other-cluster") => new Rejected(RejectReason.OtherCluster, problem.Detail),
        (422, _) => new Rejected(RejectReason.RequestIdReused, problem.Detail),
        (400, "several-shards") => new Rejected(RejectReason.SeveralShards, problem.Detail),
        (413, "batch-too-large") => new Rejected(RejectReason.BatchBounds, problem.Detail),
        (413, "key-too-large") => new Rejected(RejectReason.KeyBounds, problem.Detail),
        (413, _) => new Rejected(RejectReason.ValueBounds, problem.Detail),
        ( >= 500, _) => request.IsWrite ? new OutcomeUnknown(problem.Detail) : new Unavailable(problem.Detail),
        _ => new Rejected(RejectReason.Malformed, problem.Detail),
    };
}
