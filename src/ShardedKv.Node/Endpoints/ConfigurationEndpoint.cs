using ShardedKv.Core.Operations;
using ShardedKv.Http.Problems;
using ShardedKv.Node.Http;

namespace ShardedKv.Node.Endpoints;

/// <summary><c>GET /v1/configuration</c>: the shard map, and what every node of the cluster holds to.</summary>
internal sealed class ConfigurationEndpoint(IClusterOperator cluster)
{
    public async Task HandleAsync(Exchange exchange)
    {
        if (await cluster.KnownRecordAsync().ConfigureAwait(false) is { Configurations.IsEmpty: false } record)
        {
            await exchange.ContentAsync(ConfigurationJson.Write(ConfigurationJson.Of(record)), "application/json").ConfigureAwait(false);
        }
        else
        {
            await exchange.ProblemAsync(ReplyProblems.NotServing(
                "This node has not received the cluster's configuration yet.")).ConfigureAwait(false);
        }
    }
}
