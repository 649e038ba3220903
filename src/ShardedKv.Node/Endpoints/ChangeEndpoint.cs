using ShardedKv.Actors.Controller;
using ShardedKv.Core.Meta;
using ShardedKv.Core.Operations;
using ShardedKv.Http.Problems;
using ShardedKv.Http.Routes;
using ShardedKv.Node.Door;
using ShardedKv.Node.Http;
using ShardedKv.Node.Http.Problems;
using ShardedKv.Node.Http.Targets;

namespace ShardedKv.Node.Endpoints;

/// <summary><c>POST /v1/controller/join</c>, <c>leave</c>, <c>move</c>, <c>drain</c> and <c>cancel</c>:
/// 200 once it is in force, 202 when that takes longer than the caller waits.</summary>
internal sealed class ChangeEndpoint(IStoreDoor cluster)
{
    public const int BodyBytesMax = 64 * 1024;

    private static readonly TimeSpan WaitDefault = TimeSpan.FromSeconds(30);
    private static readonly Problem TooLong = ControllerProblems.BodyTooLong(BodyBytesMax);

    /// <param name="kind">The last segment of the path.</param>
    public async Task HandleAsync(Exchange exchange, string kind, RequestQuery query)
    {
        if (IdempotencyKey.Read(exchange.IdempotencyKey, out var id) is { } fault)
        {
            await exchange.ProblemAsync(fault).ConfigureAwait(false);
            return;
        }

        if (await RequestBody.ReadAsync(exchange, BodyBytesMax).ConfigureAwait(false) is not { } text)
        {
            await exchange.ProblemAsync(TooLong).ConfigureAwait(false);
            return;
        }

        if (DigestHeader.Check(exchange, text) is { } wrong)
        {
            await exchange.ProblemAsync(wrong).ConfigureAwait(false);
            return;
        }

        OperationBody body;
        try
        {
            body = OperationBodyJson.Read(kind, text);
        }
        catch (FormatException failure)
        {
            await exchange.ProblemAsync(ControllerProblems.Malformed(failure.Message)).ConfigureAwait(false);
            return;
        }

        var change = id is { } named ? exchange.Caller.Scope?.Apply(named) ?? named : new RequestId(Guid.NewGuid());
        if (await ObstacleAsync(change, body, query).ConfigureAwait(false) is { } obstacle)
        {
            await exchange.ProblemAsync(obstacle).ConfigureAwait(false);
            return;
        }

        exchange.AuditedChange = OperationBodyJson.Write(body);
        await AnswerAsync(exchange, change, body, query.Timeout ?? WaitDefault).ConfigureAwait(false);
    }

    /// <summary>A plan is the same problem as that of a repair.</summary>
    /// <returns>Null if the caller wants the change, and has either seen no plan or the present one.</returns>
    private async Task<Problem?> ObstacleAsync(RequestId id, OperationBody body, RequestQuery query)
    {
        var (asksForPlan, seen) = (query.IsTrue(QueryNames.Plan), query.NumberOf(QueryNames.Revision));
        try
        {
            var plan = asksForPlan || seen is not null
                ? await cluster.PlanAsync(asksForPlan ? new(Guid.NewGuid()) : id, body).ConfigureAwait(false)
                : null;
            return plan is null ? null
                : plan.IsRefused ? ControllerProblems.Refused(plan.Text)
                : asksForPlan ? new(ProblemTypes.Unconfirmed, plan.Text) { PlannedRevision = plan.Revision }
                : seen == plan.Revision ? null
                : ControllerProblems.Refused($"the plan has changed meanwhile. It is now: {plan.Text.TrimEnd('.')}");
        }
        catch (TimeoutException silence)
        {
            return ControllerProblems.NotConfirmed(silence.Message);
        }
    }

    private async Task AnswerAsync(Exchange exchange, RequestId id, OperationBody body, TimeSpan wait)
    {
        switch (await cluster.ChangeAsync(id, body, wait).ConfigureAwait(false))
        {
            case OperationAnswer.Done done:
                await exchange.ContentAsync(OperationJson.Done(id, done.Number, done.Warning), "application/json")
                    .ConfigureAwait(false);
                break;
            case OperationAnswer.Pending pending:
                // Relative, so that it stays under the prefix of an application or a proxy.
                await exchange.AcceptedAsync(
                    OperationJson.Pending(id, pending.WaitingFor), "application/json", $"operations/{id}")
                    .ConfigureAwait(false);
                break;
            case OperationAnswer.Refused refused:
                await exchange.ProblemAsync(ControllerProblems.Refused(refused.Reason)).ConfigureAwait(false);
                break;
            case OperationAnswer.OtherOperation:
                await exchange.ProblemAsync(ControllerProblems.OtherBody).ConfigureAwait(false);
                break;
            case OperationAnswer.Unknown unknown:
                await exchange.ProblemAsync(ControllerProblems.NotKnownTaken(id, unknown.Reason)).ConfigureAwait(false);
                break;
            default:
                throw new InvalidOperationException("Unexpected kind of answer.");
        }
    }
}
