using System.Text.Json;
using ShardedKv.Core.Operations;
using ShardedKv.Http.Json;
using ShardedKv.Http.Problems;
using ShardedKv.Node.Http;
using ShardedKv.Node.Http.Problems;
using ShardedKv.Node.Http.Targets;

namespace ShardedKv.Node.Endpoints;

/// <summary><c>POST /v1/keep</c>: chooses which of two histories goes on.</summary>
internal sealed class KeepHistoryEndpoint(IClusterOperator cluster)
{
    private const int BodyBytesMax = 256;

    public async Task HandleAsync(Exchange exchange)
    {
        var body = await RequestBody.ReadAsync(exchange, BodyBytesMax).ConfigureAwait(false);
        var choice = body is null ? null : Read(body);
        var problem = body is null ? ControllerProblems.BodyTooLong(BodyBytesMax)
            : choice is null ? ControllerProblems.Malformed("The body must be a JSON object with the member history.")
            : DigestHeader.Check(exchange, body) ?? await KeepAsync(choice).ConfigureAwait(false);
        if (problem is not null)
        {
            await exchange.ProblemAsync(problem).ConfigureAwait(false);
            return;
        }

        var json = ContractJson.Line(choice!, ContractJson.Types.KeepDocument);
        await exchange.ContentAsync(json, "application/json").ConfigureAwait(false);
    }

    private static KeepDocument? Read(ReadOnlyMemory<byte> body)
    {
        try
        {
            return JsonSerializer.Deserialize(body.Span, ContractJson.Types.KeepDocument) is { History: not null } read
                ? read
                : null;
        }
        catch (Exception failure) when (ContractJson.IsInvalid(failure))
        {
            return null;
        }
    }

    private async Task<Problem?> KeepAsync(KeepDocument choice)
    {
        try
        {
            choice.Serves = await cluster.KeepHistoryAsync(choice.History).ConfigureAwait(false);
            return null;
        }
        catch (Exception failure) when (failure is InvalidOperationException or NotSupportedException)
        {
            return ControllerProblems.Refused(failure.Message.TrimEnd('.'));
        }
        catch (TimeoutException silence)
        {
            return new Problem(ProblemTypes.NotKnownTaken, $"It is safe to retry: {silence.Message}.")
            {
                RetryAfter = ProblemTypes.ElectionTime,
            };
        }
    }
}
