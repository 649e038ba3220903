using ShardedKv.Core.Operations;
using ShardedKv.Http.Json;
using ShardedKv.Http.Problems;
using ShardedKv.Http.Routes;
using ShardedKv.Node.Door;
using ShardedKv.Node.Http;
using ShardedKv.Node.Http.Targets;

namespace ShardedKv.Node.Backups;

/// <summary><c>POST /v1/restore-points</c>: takes a restore point outside the schedule.</summary>
internal sealed class RestorePointEndpoint(IStoreDoor door)
{
    public async Task HandleAsync(Exchange exchange, RequestQuery query)
    {
        try
        {
            var point = await door.TakePointAsync(query.IsTrue(QueryNames.Full), exchange.Gone).ConfigureAwait(false);
            var json = ContractJson.Line(point, ContractJson.Types.RestorePointDocument);
            await exchange.ContentAsync(json, "application/json").ConfigureAwait(false);
        }
        catch (BackupException failure)
        {
            await exchange.ProblemAsync(failure.Failure == BackupFailure.Unavailable
                ? ReplyProblems.NotServing(failure.Message)
                : new Problem(ProblemTypes.Refused, failure.Message)).ConfigureAwait(false);
        }
    }
}
