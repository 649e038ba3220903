using System.Text.Json;
using ShardedKv.Core.Operations;
using ShardedKv.Http.Json;
using ShardedKv.Http.Problems;
using ShardedKv.Http.Recoveries;
using ShardedKv.Http.Routes;
using ShardedKv.Node.Http;
using ShardedKv.Node.Http.Problems;
using ShardedKv.Node.Http.Targets;

namespace ShardedKv.Node.Recoveries;

/// <summary><c>GET /v1/recovery-plan</c> and <c>POST /v1/recover</c>: recovery from a lost majority.</summary>
internal sealed class RecoveryEndpoint(IClusterOperator cluster)
{
    /// <summary>Enough for a plan that names every shard and group of the largest cluster.</summary>
    private const int BodyBytesMax = 512 * 1024;

    private static readonly TimeSpan WaitDefault = TimeSpan.FromSeconds(30);

    public async Task PlanAsync(Exchange exchange, RequestQuery query) =>
        await AnswerAsync(exchange, await cluster.PlanRecoveryAsync(query.Timeout ?? WaitDefault).ConfigureAwait(false))
            .ConfigureAwait(false);

    public async Task RecoverAsync(Exchange exchange, RequestQuery query)
    {
        var wait = query.Timeout ?? WaitDefault;
        RecoveryPlan? plan = null;
        var fault = await RequestBody.ReadAsync(exchange, BodyBytesMax).ConfigureAwait(false) is { } body
            ? DigestHeader.Check(exchange, body) ?? Read(body, out plan)
            : ControllerProblems.BodyTooLong(BodyBytesMax);
        if (fault is not null)
        {
            await exchange.ProblemAsync(fault).ConfigureAwait(false);
            return;
        }

        await AnswerAsync(exchange, await cluster.RecoverAsync(plan!, wait).ConfigureAwait(false))
            .ConfigureAwait(false);
    }

    private static Problem? Read(ReadOnlyMemory<byte> body, out RecoveryPlan? plan)
    {
        try
        {
            plan = JsonSerializer.Deserialize(body.Span, ContractJson.Types.RecoveryPlanDocument)?.ToPlan();
        }
        catch (Exception failure) when (ContractJson.IsInvalid(failure))
        {
            plan = null;
        }

        return plan is null
            ? ControllerProblems.Malformed(
                $"The body must be a plan as GET {ClusterRoutes.RecoveryPlan.Path} returns it.")
            : null;
    }

    private static async Task AnswerAsync(Exchange exchange, RecoveryAnswer answer)
    {
        if (((answer as RecoveryAnswer.Planned)?.Plan ?? (answer as RecoveryAnswer.Recovered)?.Plan) is { } plan)
        {
            var json = ContractJson.Write(RecoveryPlanDocument.Of(plan), ContractJson.Types.RecoveryPlanDocument);
            await exchange.ContentAsync(json, "application/json").ConfigureAwait(false);
            return;
        }

        await exchange.ProblemAsync(answer is RecoveryAnswer.Unfinished unfinished
            ? new Problem(ProblemTypes.RecoveryUnfinished, unfinished.Reason)
            : ControllerProblems.Refused(((RecoveryAnswer.Refused)answer).Reason)).ConfigureAwait(false);
    }
}
