using ShardedKv.Core.Keys;
using ShardedKv.Core.Meta;
using ShardedKv.Core.Objects;
using ShardedKv.Core.Requests;
using ShardedKv.Http.Problems;
using ShardedKv.Http.Routes;
using ShardedKv.Node.Admission;
using ShardedKv.Node.Http;
using ShardedKv.Node.Http.Problems;
using ShardedKv.Node.Http.Targets;

namespace ShardedKv.Node.Endpoints;

/// <summary><c>/v1/kv</c>: GET and HEAD, PUT and DELETE with or without a condition, and POST for the other
/// <see cref="KeyOperations"/>. Values are raw bodies, and revisions are ETags.</summary>
internal sealed class KvEndpoint(HttpSettings settings)
{
    private const string Methods = "GET, HEAD, PUT, POST, DELETE";
    private const string ValueMediaType = "application/octet-stream";

    private readonly Problem _valueTooLong = RequestProblems.BodyTooLong(settings.ValueBytesMax);
    private readonly Problem _keyTooLong = RequestProblems.KeyTooLong(settings.KeyBytesMax);

    public Task HandleAsync(Exchange exchange, RequestTarget target)
    {
        var tier = ReadTier.Linearizable;
        var seen = SessionToken.Empty;
        if ((Check(exchange.Method, target.Query)
            ?? ReadChoice.Read(exchange, target.Route, target.Query, out tier, out seen)) is { } fault)
        {
            return exchange.ProblemAsync(fault).AsTask();
        }

        if (target.Key.Length > settings.KeyBytesMax || !Key.TryOf(target.Key, out var key))
        {
            return exchange.ProblemAsync(_keyTooLong).AsTask();
        }

        return exchange.Method == "GET"
            ? ReadAsync(exchange, new Get(key) { Tier = tier }, seen, target)
            : WriteAsync(exchange, key, seen, target);
    }

    private static Problem? Check(string method, in RequestQuery query) =>
        CheckOp(method, query) ?? (method, query.Op, query.ExpiresAfter) switch
        {
            not ("PUT", _, _) when query.Offset is not null => RequestProblems.MisplacedOffset,
            ("PUT", _, _) => null,
            (_, var op, var expiry)
                when (KvWrites.TypeOf(method, op)?.Has(OperandKinds.Expiry) ?? false) != (expiry is not null) =>
                RequestProblems.MisplacedExpiry,
            _ => null,
        };

    private static Problem? CheckOp(string method, in RequestQuery query) => (method, query.Op) switch
    {
        ("GET", null) => query.IfValue is null ? null : RequestProblems.ConditionNotTaken,
        ("PUT" or "DELETE", null) => null,
        ("POST", Parameters.OffsetOp) => null,
        ("POST", var op) when KvWrites.TypeOf(method, op) is not null => null,
        ("POST", null) => RequestProblems.MissingOp,
        ("GET" or "PUT" or "DELETE" or "POST", { } op) => RequestProblems.UnknownOp(method, op),
        _ => RequestProblems.MethodNotAllowed(method, Methods),
    };

    /// <param name="seen">By the client before.</param>
    private async Task ReadAsync(Exchange exchange, Get get, SessionToken seen, RequestTarget target)
    {
        if (ReadCondition.Read(exchange, out var condition) is { } fault)
        {
            await exchange.ProblemAsync(fault).ConfigureAwait(false);
            return;
        }

        // A turn that this node cannot read may be that of a later client, and the get is correct without it.
        var turn = ReadTurn.Parse(exchange.UpdateTurn.ToString());
        var reply = await AskAsync(exchange, get.WithTurn(turn), seen, target).ConfigureAwait(false);
        if (reply is not Found found)
        {
            await exchange.ProblemAsync(ReplyProblems.Of(reply)).ConfigureAwait(false);
            return;
        }

        switch (condition?.Of(found.Revision) ?? ReadVerdict.Send)
        {
            case ReadVerdict.Send when ObjectHead.Of(found.Value) is { } head && !exchange.WantsObjectHead:
                await ObjectTransfer.SendAsync(exchange, head, found, target.Timeout).ConfigureAwait(false);
                break;

            // A cache that has the whole value under this ETag must not pass it on as the head.
            case ReadVerdict.NotModified when exchange.WantsObjectHead && ObjectHead.Of(found.Value) is not null:
            case ReadVerdict.Send:
                await exchange.ValueAsync(found.Value, ValueMediaType, found.Revision, found.ExpiresIn).ConfigureAwait(false);
                break;
            case ReadVerdict.NotModified:
                exchange.NotModified(found.Revision);
                break;
            default:
                await exchange.ProblemAsync(ReplyProblems.Of(new ConditionFailed(new PresentValue(found.Revision, null)))).ConfigureAwait(false);
                break;
        }
    }

    private async Task WriteAsync(Exchange exchange, Key key, SessionToken seen, RequestTarget target)
    {
        Condition? condition = null;
        RequestId? id = null;
        WriteNumber? number = null;
        if ((Precondition.Read(exchange, target.Query.IfValue, out condition)
            ?? IdempotencyKey.Read(exchange.IdempotencyKey, out id)
            ?? WriteNumberHeader.Read(exchange.WriteNumber, id is not null, out number)) is { } fault)
        {
            await exchange.ProblemAsync(fault).ConfigureAwait(false);
            return;
        }

        if ((target.Query.Offset is not null || target.Query.Op == Parameters.OffsetOp) && id is null)
        {
            await exchange.ProblemAsync(RequestProblems.MisplacedOffset).ConfigureAwait(false);
            return;
        }

        var upload = id is { } named ? (exchange.Caller.Scope?.Apply(named) ?? named).ToString() : null;
        if (target.Query.Op == Parameters.OffsetOp)
        {
            await ObjectTransfer.TellOffsetAsync(exchange, key, upload!, target.Timeout).ConfigureAwait(false);
            return;
        }

        var (value, isWhole) = !KvWrites.HasBody(exchange.Method, target.Query.Op) ? ([], true)
            : target.Query.Offset is null
                ? await RequestBody.BeginAsync(exchange, settings.ValueBytesMax).ConfigureAwait(false)
            : ([], false);
        if (!isWhole && target.Query.Op is null)
        {
            var with = new ObjectPut
            {
                Upload = upload,
                Offset = target.Query.Offset ?? 0,
                Condition = condition,
                ExpiresAfter = target.Query.ExpiresAfter?.After,
                Timeout = target.Timeout,
                SendWrite = last => AskAsync(exchange, last with { Id = id, Number = number }, seen, target),
            };
            await ObjectTransfer.TakeAsync(exchange, key, value, with).ConfigureAwait(false);
            return;
        }

        if (isWhole && KvWrites.HasBody(exchange.Method, target.Query.Op)
            && DigestHeader.Check(exchange, value) is { } wrong)
        {
            await exchange.ProblemAsync(wrong).ConfigureAwait(false);
            return;
        }

        if (!isWhole || KvWrites.Of(exchange.Method, target.Query, key, condition, value) is not { } write)
        {
            await exchange.ProblemAsync(isWhole ? RequestProblems.MalformedNumber : _valueTooLong).ConfigureAwait(false);
            return;
        }

        var reply = await AskAsync(exchange, write with { Id = id, Number = number }, seen, target)
            .ConfigureAwait(false);
        if (reply.Outcome != ReplyOutcome.Ok)
        {
            await exchange.ProblemAsync(ReplyProblems.Of(reply, id is not null)).ConfigureAwait(false);
            return;
        }

        var (revision, returned) = KeyOperations.ResultOf(reply);
        if (returned is { } body)
        {
            await exchange.ContentAsync(body, ValueMediaType, revision).ConfigureAwait(false);
        }
        else
        {
            exchange.NoContent(revision);
        }
    }

    /// <param name="seen">By the client before.</param>
    public async Task<KvReply> AskAsync(Exchange exchange, KvRequest request, SessionToken seen, RequestTarget target)
    {
        if (LockTokenHeader.Read(exchange.LockToken, out var holding) is { } refused)
        {
            return refused;
        }

        var reply = await new MeteredStore(exchange.Store, exchange.Memory, settings.Deadline)
            .AskAsync(holding is null ? request : request with { Holding = holding }, target.Timeout).ConfigureAwait(false);
        exchange.SetSession(seen.After(reply), reply);
        return reply;
    }
}
