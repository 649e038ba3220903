using Microsoft.AspNetCore.Http;
using ShardedKv.Core.Collections;
using ShardedKv.Core.Entities;
using ShardedKv.Core.Requests;
using ShardedKv.Http.Json;
using ShardedKv.Http.Problems;
using ShardedKv.Http.Routes;
using ShardedKv.Node.Http;
using ShardedKv.Node.Http.Targets;

namespace ShardedKv.Node.Endpoints;

/// <summary>The endpoints of <see cref="JsonRoutes"/>.</summary>
internal static class JsonForms
{
    public static readonly Dictionary<HttpRoute, JsonForm> All = new(ReferenceEqualityComparer.Instance)
    {
        [JsonRoutes.Batch] = new(
            "batch", ProblemTypes.MalformedBatch, BatchJson.TextBytesMax,
            (text, _) => BatchJson.Read(text),
            (reply, _) => reply is BatchDone done ? RepliesJson.Write(done.Replies, isIdentified: false) : Failure),
        [JsonRoutes.Transaction] = new(
            "transaction", ProblemTypes.MalformedTransaction, TransactionJson.TextBytesMax,
            (text, _) => TransactionJson.Read(text),
            (reply, _) => reply is TransactionDone done ? TransactionJson.Write(done) : Failure)
        {
            Complete = WithPreference,
        },
        [JsonRoutes.GetMany] = new(
            "request", ProblemTypes.MalformedBatch, ManyJson.KeysTextBytesMax,
            (text, tier) => ManyJson.ReadKeys(text) with { Tier = tier },
            WriteMany),
        [JsonRoutes.PutMany] = new(
            "request", ProblemTypes.MalformedBatch, ManyJson.PutsTextBytesMax,
            (text, _) => ManyJson.ReadPuts(text),
            WriteMany),
        [JsonRoutes.DeleteRange] = new(
            "range", ProblemTypes.MalformedRange, DeleteRangeJson.TextBytesMax,
            (text, _) => DeleteRangeJson.Read(text),
            (reply, _) => reply is RangeDeleted deleted ? DeleteRangeJson.Write(deleted) : Failure)
        {
            RefusesConditions = true,
        },
        [JsonRoutes.Lock] = new(
            "lock request", ProblemTypes.MalformedLock, LockJson.TextBytesMax,
            (text, _) => LockJson.Read(text),
            (reply, _) => LockJson.Write(reply))
        {
            Complete = LockLabelHeader.Apply,
        },
        [JsonRoutes.BreakLock] = new(
            "lock request", ProblemTypes.MalformedLock, LockJson.TextBytesMax,
            (text, _) => LockJson.ReadBreak(text),
            (reply, _) => LockJson.WriteBreakReply(reply))
        {
            Complete = Audit,
        },
        [JsonRoutes.Lookup] = new(
            "lookup", ProblemTypes.Malformed, LookupJson.TextBytesMax,
            LookupJson.Read,
            (reply, _) => reply is LookedUp page ? LookupJson.Write(page) : Failure),
        [JsonRoutes.Entities] = new(
            "request", ProblemTypes.Malformed, EntityJson.TextBytesMax,
            (text, _) => EntityJson.Read(text),
            (reply, _) => reply is EntityAnswer answer ? EntityJson.Write(answer) : Failure)
        {
            RefusesConditions = true,
        },
    };

    private static ReadOnlyMemory<byte>? Failure => null;

    /// <summary>A session needs the token, which only the whole reply has.</summary>
    private static KvRequest WithPreference(KvRequest request, Exchange exchange) =>
        exchange.RequestHeaders.GetCommaSeparatedValues(StoreHeaders.Prefer)
            .Contains(StoreHeaders.ReturnMinimal, StringComparer.OrdinalIgnoreCase)
        && !exchange.RequestHeaders.ContainsKey(StoreHeaders.SessionToken)
            ? (Transaction)request with { OutcomeOnly = true }
            : request;

    private static KvRequest Audit(KvRequest request, Exchange exchange)
    {
        exchange.AuditedChange = LockJson.WriteBreak((BreakLock)request);
        return request;
    }

    private static ReadOnlyMemory<byte>? WriteMany(KvReply reply, bool isIdentified) =>
        reply is ManyAnswered many ? RepliesJson.Write(many.Replies, isIdentified) : Failure;
}
