using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Operations;
using ShardedKv.Http.Routes;
using ShardedKv.Node.Http;
using ShardedKv.Node.Http.Problems;
using ShardedKv.Node.Http.Targets;

namespace ShardedKv.Node.Endpoints;

/// <summary><c>GET /v1/controller/query</c>: the shard map of one configuration, or of the latest.</summary>
internal sealed class QueryEndpoint(IClusterOperator cluster, RecordReader reader)
{
    public async Task HandleAsync(Exchange exchange, RequestQuery query)
    {
        ConfigNumber? wanted = query.NumberOf(QueryNames.Number) is { } given ? new ConfigNumber(given) : null;

        // One that was published never changes, so whoever has it may tell it; that it is the latest, or is not there, an old copy cannot know.
        if (wanted is { } named
            && await cluster.KnownRecordAsync().ConfigureAwait(false) is { } known
            && known.ConfigurationOf(named) is { } published)
        {
            await ShowAsync(exchange, known, published).ConfigureAwait(false);
        }
        else if (await reader.ReadAsync(exchange, query).ConfigureAwait(false) is { } record)
        {
            var last = record.LastConfiguration();
            var number = wanted ?? last.Number;
            if (record.ConfigurationOf(number) is { } configuration)
            {
                await ShowAsync(exchange, record, configuration).ConfigureAwait(false);
            }
            else
            {
                await exchange.ProblemAsync(ControllerProblems.NotPublished(number, last.Number)).ConfigureAwait(false);
            }
        }
    }

    private static async Task ShowAsync(Exchange exchange, ClusterRecord record, Configuration configuration) =>
        await exchange.ContentAsync(QueryJson.Write(QueryJson.Of(record, configuration)), "application/json").ConfigureAwait(false);
}
