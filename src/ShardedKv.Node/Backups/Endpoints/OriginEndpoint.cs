using System.Text.Json;
using ShardedKv.Http.Json;
using ShardedKv.Http.Problems;
using ShardedKv.Node.Door;
using ShardedKv.Node.Http;
using ShardedKv.Node.Http.Problems;
using ShardedKv.Node.Http.Targets;

namespace ShardedKv.Node.Backups;

/// <summary><c>PUT /v1/origin</c>: records the restore point that the cluster was restored from.</summary>
internal sealed class OriginEndpoint(IStoreDoor door)
{
    private const int BodyBytesMax = 16 * 1024;

    public async Task HandleAsync(Exchange exchange)
    {
        OriginDocument? origin = null;
        var fault = await RequestBody.ReadAsync(exchange, BodyBytesMax).ConfigureAwait(false) is { } body
            ? DigestHeader.Check(exchange, body) ?? Read(body, out origin)
            : ControllerProblems.BodyTooLong(BodyBytesMax);
        if ((fault ?? await RecordAsync(origin!, exchange.Gone).ConfigureAwait(false)) is { } problem)
        {
            await exchange.ProblemAsync(problem).ConfigureAwait(false);
            return;
        }

        await exchange.ContentAsync(ContractJson.Write(origin!, ContractJson.Types.OriginDocument), "application/json")
            .ConfigureAwait(false);
    }

    private static Problem? Read(ReadOnlyMemory<byte> body, out OriginDocument? origin)
    {
        try
        {
            origin = JsonSerializer.Deserialize(body.Span, ContractJson.Types.OriginDocument);
        }
        catch (Exception failure) when (ContractJson.IsInvalid(failure))
        {
            origin = null;
        }

        return origin is { Point: not null, Ancestors: not null }
            ? null
            : ControllerProblems.Malformed("The body must be a JSON object with the members point and ancestors.");
    }

    private async Task<Problem?> RecordAsync(OriginDocument origin, CancellationToken cancellation)
    {
        var failure = await door.RecordOriginAsync(origin, cancellation).ConfigureAwait(false);
        return failure is null ? null : ReplyProblems.Of(failure);
    }
}
