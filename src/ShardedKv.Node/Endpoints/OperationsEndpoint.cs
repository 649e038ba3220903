using ShardedKv.Core.Meta;
using ShardedKv.Core.Operations;
using ShardedKv.Node.Http;
using ShardedKv.Node.Http.Problems;
using ShardedKv.Node.Http.Targets;

namespace ShardedKv.Node.Endpoints;

/// <summary><c>GET /v1/controller/operations</c> and <c>/v1/controller/operations/{id}</c>: what was asked for, and what became of it.</summary>
internal sealed class OperationsEndpoint(RecordReader reader, IClusterOperator cluster)
{
    public async Task HandleAsync(Exchange exchange, RequestTarget target)
    {
        if (await reader.ReadAsync(exchange, target.Query).ConfigureAwait(false) is not { } record)
        {
            return;
        }

        var waits = record.Operations.Any(one => one.IsPending)
            ? await PendingOperations.WaitsAsync(cluster).ConfigureAwait(false)
            : [];
        if (target.Argument is not { } id)
        {
            // A cancellation shows in the operation that it has ended, and older clients do not know its kind.
            var listed = record.Operations.Where(one => one.Body is not Cancel);
            var all = new OperationsDocument([.. listed.Select(one => DocumentOf(one, record, waits))]);
            await exchange.ContentAsync(OperationJson.Write(all), "application/json").ConfigureAwait(false);
        }
        else if (record.OperationOf(new RequestId(Guid.ParseExact(id, "n"))) is { } operation)
        {
            await exchange.ContentAsync(OperationJson.Write(DocumentOf(operation, record, waits)), "application/json")
                .ConfigureAwait(false);
        }
        else
        {
            await exchange.ProblemAsync(ControllerProblems.NoSuchOperation).ConfigureAwait(false);
        }
    }

    private static OperationDocument DocumentOf(Operation operation, ClusterRecord record, Dictionary<string, string> waits) =>
        OperationJson.Of(operation) with
        {
            WaitingFor = operation.IsPending ? waits.GetValueOrDefault(operation.Id.ToString()) : null,
            Cancelled = record.Operations.Any(one => one is { Body: Cancel cancel, Outcome: OperationDone }
                && cancel.Operation == operation.Id) ? true : null,
        };
}
