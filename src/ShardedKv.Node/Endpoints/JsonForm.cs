using ShardedKv.Core.Meta;
using ShardedKv.Core.Requests;
using ShardedKv.Http.Problems;
using ShardedKv.Node.Http;
using ShardedKv.Node.Http.Problems;
using ShardedKv.Node.Http.Targets;

namespace ShardedKv.Node.Endpoints;

/// <summary>A request that comes as JSON in a body, on many keys at once: how its text is read, and its answer written.</summary>
/// <param name="Name">What problems call it.</param>
/// <param name="Malformed">The problem for a body that is not valid.</param>
/// <param name="TextBytesMax">Of the body.</param>
/// <param name="Read">Throws a <see cref="FormatException"/> that says what is wrong.</param>
/// <param name="Write">Gets the reply, and whether the request had an Idempotency-Key. Returns the body for status 200,
/// or null if the reply is a failure.</param>
internal sealed record JsonForm(
    string Name,
    ProblemType Malformed,
    int TextBytesMax,
    Func<ReadOnlyMemory<byte>, ReadTier, KvRequest> Read,
    Func<KvReply, bool, ReadOnlyMemory<byte>?> Write)
{
    /// <summary>Released routes ignore If-Match and If-None-Match, and must go on doing so.</summary>
    public bool RefusesConditions { get; init; }

    /// <summary>Adds what the request has outside of its body.</summary>
    public Func<KvRequest, Exchange, KvRequest> Complete { get; init; } = (request, _) => request;

    public async Task HandleAsync(Exchange exchange, RequestTarget target, KvEndpoint keys)
    {
        RequestId? id = null;
        WriteNumber? number = null;
        if ((ReadChoice.Read(exchange, target.Route, target.Query, out var tier, out var seen)
            ?? IdempotencyKey.Read(exchange.IdempotencyKey, out id)
            ?? WriteNumberHeader.Read(exchange.WriteNumber, id is not null, out number)) is { } fault)
        {
            await exchange.ProblemAsync(fault).ConfigureAwait(false);
            return;
        }

        if (RefusesConditions && exchange.IfMatch.Count + exchange.IfNoneMatch.Count > 0)
        {
            await exchange.ProblemAsync(RequestProblems.ConditionNotTaken).ConfigureAwait(false);
            return;
        }

        if (await RequestBody.ReadAsync(exchange, TextBytesMax).ConfigureAwait(false) is not { } text)
        {
            await exchange.ProblemAsync(new Problem(
                ProblemTypes.BatchTooLarge,
                $"The body can have at most {TextBytesMax} bytes. Split it into smaller requests.")
            { Title = $"The {Name} is too large", Close = true }).ConfigureAwait(false);
            return;
        }

        if (DigestHeader.Check(exchange, text) is { } wrong)
        {
            await exchange.ProblemAsync(wrong).ConfigureAwait(false);
            return;
        }

        KvRequest request;
        try
        {
            request = Complete(Read(text, tier), exchange);
        }
        catch (FormatException failure)
        {
            await exchange.ProblemAsync(new Problem(Malformed, failure.Message) { Title = $"The {Name} is invalid" })
                .ConfigureAwait(false);
            return;
        }

        request = id is { } given ? request.WithIdentity(given, number) : request;
        var reply = await keys.AskAsync(exchange, request, seen, target).ConfigureAwait(false);
        if (Write(reply, id is not null) is { } body)
        {
            await exchange.ContentAsync(body, "application/json").ConfigureAwait(false);
        }
        else
        {
            await exchange.ProblemAsync(ReplyProblems.Of(reply, id is not null)).ConfigureAwait(false);
        }
    }
}
