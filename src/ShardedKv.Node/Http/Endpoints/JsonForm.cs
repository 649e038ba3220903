using ShardedKv.Core.Meta;
using ShardedKv.Core.Requests;
using ShardedKv.Node.Http.Problems;
using ShardedKv.Node.Http.Targets;

namespace ShardedKv.Node.Http.Endpoints;

/// <summary>A request that comes as JSON in a body, on many keys at once: how its text is read, and its answer written.</summary>
/// <param name="Name">What problems call it.</param>
/// <param name="Malformed">The name of the problem that its text is not understood.</param>
/// <param name="TextBytesMax">Of the body.</param>
/// <param name="Read">Throws a <see cref="FormatException"/> that says what is wrong.</param>
/// <param name="Write">The body for status 200; null: the reply is a failure.</param>
internal sealed record JsonForm(
    string Name, string Malformed, int TextBytesMax, Func<ReadOnlyMemory<byte>, WriteHeaders, KvRequest> Read, Func<KvReply, WriteHeaders, ReadOnlyMemory<byte>?> Write)
{
    public async Task HandleAsync(Exchange exchange, RequestTarget target, KvEndpoint keys)
    {
        RequestId? id = null;
        WriteNumber? number = null;
        if ((ReadChoice.Read(exchange, target, out var tier, out var seen) ?? IdempotencyKey.Read(exchange.IdempotencyKey, out id)
            ?? WriteNumberHeader.Read(exchange.WriteNumber, id is not null, out number)) is { } fault)
        {
            await exchange.ProblemAsync(fault).ConfigureAwait(false);
            return;
        }

        if (await RequestBody.ReadAsync(exchange, TextBytesMax).ConfigureAwait(false) is not { } text)
        {
            await exchange.ProblemAsync(new Problem(
                413, "batch-too-large", $"The {Name} is too large",
                $"The body can have at most {TextBytesMax} bytes. Split it into smaller requests.")
            { Close = true }).ConfigureAwait(false);
            return;
        }

        if (DigestHeader.Check(exchange, text) is { } wrong)
        {
            await exchange.ProblemAsync(wrong).ConfigureAwait(false);
            return;
        }

        var headers = new WriteHeaders(tier, id, number);
        KvRequest request;
        try
        {
            request = Read(text, headers);
        }
        catch (FormatException failure)
        {
            await exchange.ProblemAsync(new Problem(400, Malformed, $"The {Name} is invalid", failure.Message))
                .ConfigureAwait(false);
            return;
        }

        var reply = await keys.AskAsync(exchange, request, seen, target).ConfigureAwait(false);
        if (Write(reply, headers) is { } body)
        {
            await exchange.ContentAsync(body, "application/json").ConfigureAwait(false);
        }
        else
        {
            await exchange.ProblemAsync(ReplyProblems.Of(reply, id is not null)).ConfigureAwait(false);
        }
    }
}

/// <summary>What the request's headers and query say beside its body.</summary>
internal readonly record struct WriteHeaders(ReadTier Tier, RequestId? Id, WriteNumber? Number);
