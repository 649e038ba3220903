using ShardedKv.Core.Operations;
using ShardedKv.Http.Problems;
using ShardedKv.Http.Routes;
using ShardedKv.Node.Http;
using ShardedKv.Node.Http.Problems;
using ShardedKv.Node.Http.Targets;

namespace ShardedKv.Node.Endpoints;

/// <summary>What the cluster has decided, as new as the request asks for.</summary>
internal sealed class RecordReader(IClusterOperator cluster, HttpSettings settings)
{
    /// <summary>Null when the exchange has its answer: the problem.</summary>
    public async Task<ClusterRecord?> ReadAsync(Exchange exchange, RequestQuery query)
    {
        if (query.TextOf(QueryNames.Read) == "eventual")
        {
            var known = await cluster.KnownRecordAsync().ConfigureAwait(false);
            if (known is null)
            {
                await exchange.ProblemAsync(ReplyProblems.NotServing(
                    "This node has not received the cluster's metadata yet.")).ConfigureAwait(false);
            }

            return known;
        }

        switch (await cluster.RecordAsync(query.Timeout ?? settings.Deadline).ConfigureAwait(false))
        {
            case RecordAnswer.Confirmed confirmed:
                return confirmed.Record;
            case RecordAnswer.NotConfirmed not:
                await exchange.ProblemAsync(ControllerProblems.NotConfirmed(not.Reason)).ConfigureAwait(false);
                return null;
            default:
                throw new InvalidOperationException("Unexpected kind of answer.");
        }
    }
}
