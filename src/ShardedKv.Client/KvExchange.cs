using System.Globalization;
using System.Runtime.InteropServices;
using ShardedKv.Client.Http;
using ShardedKv.Core.Collections;
using ShardedKv.Core.Requests;
using ShardedKv.Http.Json;
using ShardedKv.Http.Problems;
using ShardedKv.Http.Routes;

namespace ShardedKv.Client;

/// <summary>Turns a request to the store into an HTTP request, and the HTTP response into the reply.</summary>
internal static class KvExchange
{
    private const string ForeignAnswer =
        "the response does not match the request: it did not come from a node of this store, or a proxy changed it";

    /// <exception cref="ArgumentException">HTTP cannot express the request.</exception>
    public static NodeRequest Of(KvRequest request)
    {
        var http = request switch
        {
            { Type.IsOperation: true } => KeyRequests.OfOperation(request),
            BreakLock broken => NodeRequest.To(JsonRoutes.BreakLock, LockJson.WriteBreak(broken)),

            // The label is in a header, because older nodes refuse a member of the body that they do not know.
            { Type.Subject: Subject.Lock } => NodeRequest.To(JsonRoutes.Lock, LockJson.Write(request))
                .With(StoreHeaders.LockLabel, LabelOf(request)),
            { Type.Subject: Subject.Entities } =>
                NodeRequest.To(JsonRoutes.Entities, EntityJson.Write(request)) with { IsRead = !request.IsWrite },
            Scan scan => KeyRequests.Of(scan),
            Lookup lookup =>
                NodeRequest.To(JsonRoutes.Lookup, LookupJson.Write(lookup), KeyRequests.QueryOf(lookup.Tier)) with
                {
                    IsRead = true,
                },
            Watch watch => KeyRequests.Of(watch),
            Batch batch => NodeRequest.To(JsonRoutes.Batch, ContractJson.Write(
                KeyOperationJson.DocumentsOf(batch.Operations), ContractJson.Types.KeyOperationDocumentArray)),
            Transaction transaction => NodeRequest.To(JsonRoutes.Transaction, TransactionJson.Write(transaction))
                .With(StoreHeaders.Prefer, transaction.OutcomeOnly ? StoreHeaders.ReturnMinimal : null),
            GetMany get => NodeRequest.To(JsonRoutes.GetMany, ManyJson.Write(get), KeyRequests.QueryOf(get.Tier)) with
            {
                IsRead = true,
                HasParts = true,
            },
            PutMany put => NodeRequest.To(JsonRoutes.PutMany, ManyJson.Write(put)) with { HasParts = true },
            DeleteRange delete =>
                NodeRequest.To(JsonRoutes.DeleteRange, DeleteRangeJson.Write(delete)) with { MayTakeLong = true },
            _ => throw new ArgumentException(
                $"The HTTP client cannot send a {request.GetType().Name}.", nameof(request)),
        };
        var isKeyed = request.Type.IsOperation || request is Batch
            || request.Type.Subject is Subject.Lock or Subject.Entities;
        var isWeak = request is { ReadAt.AnyReplica: true, Holding: null } and not Watch;
        return http with
        {
            TakesTimeout = true,
            Keyed = isKeyed ? request : null,
            SpansShards = !isKeyed,
            WeakTier = isWeak ? request.ReadAt : null,
        };
    }

    /// <returns>Null unless the request itself has a session token.</returns>
    public static string? TokenOf(KvRequest request) =>
        request.ReadAt is ReadTier.SessionTier { Token.IsEmpty: false } session ? session.Token.ToText() : null;

    public static KvAnswer Read(KvRequest request, NodeAnswer answer) => answer switch
    {
        NodeAnswer.Answered { IsSuccess: true } done =>
            new(Success(request, done) ?? NotUnderstood(request)) { SessionToken = done.Token },
        NodeAnswer.Answered refused =>
            new(Refusal(request, refused)) { Problem = refused.Problem, SessionToken = refused.Token },
        NodeAnswer.Unreachable unreachable =>
            new(new Unavailable("no node can be reached: " + unreachable.Reason)) { Problem = answer.Foreign },
        NodeAnswer.Lost lost when request.IsWrite => new(new OutcomeUnknown(lost.Reason)) { Problem = answer.Foreign },
        NodeAnswer.Lost lost => new(new Unavailable("no node answers: " + lost.Reason)) { Problem = answer.Foreign },
        _ => throw new InvalidOperationException("Unexpected kind of answer."),
    };

    private static string? LabelOf(KvRequest request) =>
        request is AcquireLock { Label: { Length: > 0 } label } ? Uri.EscapeDataString(LockLabels.Kept(label)) : null;

    /// <returns>Null if the response does not fit the request.</returns>
    private static KvReply? Success(KvRequest request, NodeAnswer.Answered answer) => request switch
    {
        { Type.IsOperation: true } => RevisionOf(answer) is { } revision
            ? KeyOperations.ReplyOf(request.Type, revision, answer.Body, answer.ExpiresIn)
            : null,
        { Type.Subject: Subject.Lock } => LockJson.ReadReply(request, answer.Body),
        { Type.Subject: Subject.Entities } => EntityJson.ReadReply(request, answer.Body),
        Scan => ListingReader.Read(MemoryMarshal.AsMemory(answer.Body)) is { } page
            ? page with { Seen = SeenOf(answer) }
            : null,
        Lookup => LookupJson.ReadReply(answer.Body) is { } page ? page with { Seen = SeenOf(answer) } : null,
        Watch => WatchJson.Read(answer.Body),
        Batch => RepliesJson.Read([.. request.Parts], answer.Body) is { } replies ? new BatchDone(replies) : null,
        Transaction transaction => TransactionJson.ReadReply(transaction, answer.Body) is { } done
            ? done with { Seen = SeenOf(answer) }
            : null,
        GetMany get => Many(get.Keys.IsDefault ? [] : [.. get.Keys.Select(key => new Get(key))], answer),
        PutMany => Many([.. request.Parts], answer),
        DeleteRange => DeleteRangeJson.ReadReply(answer.Body) is { } deleted
            ? deleted with { Seen = SeenOf(answer) }
            : null,
        _ => throw new ArgumentException($"The HTTP client cannot send a {request.GetType().Name}.", nameof(request)),
    };

    private static KvReply Refusal(KvRequest request, NodeAnswer.Answered answer)
    {
        if (answer.Received is { } problem)
        {
            var reply = (problem with { RetryAfter = answer.RetryAfter }).ReplyTo(request);
            return reply is RangePartlyDeleted partly ? partly with { Seen = SeenOf(answer) } : reply;
        }

        return ForeignAnswers.IsRefusal(answer.Status)
            ? new Rejected(RejectReason.Malformed, answer.Words)
            : NotUnderstood(request);
    }

    private static KvReply NotUnderstood(KvRequest request) => ReceivedProblem.NotUnderstood(request, ForeignAnswer);

    private static ManyAnswered? Many(KvRequest[] operations, NodeAnswer.Answered answer) =>
        RepliesJson.Read(operations, answer.Body) is { } replies ? new(replies) { Seen = SeenOf(answer) } : null;

    private static Revision? RevisionOf(NodeAnswer.Answered answer) =>
        long.TryParse(answer.ETag.AsSpan().Trim('"'), NumberStyles.None, CultureInfo.InvariantCulture, out var number)
            ? new Revision(number)
            : null;

    private static SessionToken SeenOf(NodeAnswer.Answered answer) =>
        SessionToken.TryParse(answer.Token ?? "", out var seen) ? seen : SessionToken.Empty;
}
