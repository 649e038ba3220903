using System.Globalization;
using System.Threading.Channels;
using Microsoft.AspNetCore.Http;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Wire;
using ShardedKv.Http.Calls;
using ShardedKv.Http.Problems;
using ShardedKv.Node.Http;
using ShardedKv.Node.Http.Problems;
using ShardedKv.Node.Http.Targets;

namespace ShardedKv.Node.Endpoints;

/// <summary><c>POST /v1/calls</c>: independent gets, puts and deletes in one request. Each is answered as soon as it
/// is done, so one that waits for a shard holds up no other.</summary>
/// <remarks>Only the plain cases are handled here. The client sends any other call again by itself, so that refusals,
/// rate limits, the audit log and large values have one implementation, that of <see cref="KvEndpoint"/>.</remarks>
internal sealed class CallsEndpoint(HttpSettings settings)
{
    /// <summary>A call's objects, and its answer unless that is a value.</summary>
    private const int CallBytes = 2 * 1024;

    public async Task HandleAsync(Exchange exchange)
    {
        if (await ReadAsync(exchange).ConfigureAwait(false) is not { } calls)
        {
            return;
        }

        var gets = calls.Count(static call => call.Request is { Type.ReturnsValue: true });
        if (!exchange.Memory.TryHoldReply((calls.Count * CallBytes) + (gets * BatchedCall.ItemBytesMax)))
        {
            await exchange.ProblemAsync(BusyProblems.NoMemory).ConfigureAwait(false);
            return;
        }

        var answers = Channel.CreateUnbounded<CallAnswer>(new() { SingleReader = true });
        for (var place = 0; place < calls.Count; place++)
        {
            _ = AnswerAsync(exchange, place, calls[place], answers.Writer);
        }

        // The request keeps its memory until every call has ended, also if the client leaves.
        var (output, isGone) = (exchange.BeginStream(BatchedCall.MediaType), false);
        for (var left = calls.Count; left > 0 && await answers.Reader.WaitToReadAsync().ConfigureAwait(false);)
        {
            for (; answers.Reader.TryRead(out var answer); left--)
            {
                answer.Write(output);
            }

            // The last answers leave together with the end of the response.
            isGone = isGone || (left > 0 && (await output.FlushAsync().ConfigureAwait(false)).IsCompleted);
        }
    }

    private static async ValueTask<List<BatchedCall>?> ReadAsync(Exchange exchange)
    {
        Problem? problem;
        if (await RequestBody.ReadAsync(exchange, BatchedCall.BodyBytesMax).ConfigureAwait(false) is not { } body)
        {
            var detail = $"The body can have at most {BatchedCall.BodyBytesMax} bytes.";
            problem = new Problem(ProblemTypes.BatchTooLarge, detail) { Close = true };
        }
        else if ((problem = DigestHeader.Check(exchange, body)) is null)
        {
            try
            {
                return BatchedCall.ReadAll(body);
            }
            catch (CoreFormatException malformed)
            {
                problem = new Problem(ProblemTypes.MalformedBatch, $"The body is invalid: {malformed.Message}.");
            }
        }

        await exchange.ProblemAsync(problem).ConfigureAwait(false);
        return null;
    }

    private static CallAnswer AnswerOf(int place, KvReply reply, bool isIdentified)
    {
        var token = SessionToken.Empty.After(reply) is { IsEmpty: false } seen ? seen.ToText() : null;
        switch (reply)
        {
            case Found { Value.Length: > BatchedCall.ItemBytesMax }:
            case Rejected { Reason: RejectReason.Unauthenticated or RejectReason.Forbidden }:
                return new CallAnswer(place);
            case Found found:
                return new CallAnswer(place, StatusCodes.Status200OK, found.Value)
                {
                    Revision = found.Revision.Value,
                    ExpiresInMilliseconds = (long)found.ExpiresIn.GetValueOrDefault().TotalMilliseconds,
                    SessionToken = token,
                };
            case Done done:
                return new CallAnswer(place, StatusCodes.Status204NoContent)
                {
                    Revision = done.Revision.Value,
                    SessionToken = token,
                };
            default:
                var problem = ReplyProblems.Of(reply, isIdentified);
                return new CallAnswer(place, problem.Status, problem.Body)
                {
                    RetryAfterSeconds = problem.RetryAfter is null ? 0
                        : long.Parse(problem.RetryAfterText, CultureInfo.InvariantCulture),
                    SessionToken = token,
                };
        }
    }

    private async Task AnswerAsync(Exchange exchange, int place, BatchedCall call, ChannelWriter<CallAnswer> answers)
    {
        try
        {
            answers.TryWrite(exchange.Caller.RateLimit is null && RequestOf(call) is { } request
                ? AnswerOf(place, await exchange.Store.AskAsync(request, call.Timeout).ConfigureAwait(false), request.IsWrite)
                : new CallAnswer(place));
        }
#pragma warning disable CA1031 // The request's own task throws it, and the client learns that answers are missing.
        catch (Exception failure)
#pragma warning restore CA1031
        {
            answers.TryComplete(failure);
        }
    }

    /// <returns>Null if anything is wrong with the call. A write needs an idempotency key, so that it can be sent again
    /// when the response breaks off.</returns>
    private KvRequest? RequestOf(in BatchedCall call)
    {
        if (call.Request is not { } request || request.Key.Memory.Length > settings.KeyBytesMax
            || request.Operands.Value.Length > settings.ValueBytesMax || ReservedKeys.Contains(request.Key.Span)
            || (call.Timeout is not null && !DurationText.IsTimeout(call.Timeout)))
        {
            return null;
        }

        return request is not KvWrite write ? request
            : IdempotencyKey.Read(call.IdempotencyKey, out var id) is null && id is not null
                && WriteNumberHeader.Read(call.WriteNumber, hasKey: true, out var number) is null
                ? write with { Id = id, Number = number }
                : null;
    }
}
