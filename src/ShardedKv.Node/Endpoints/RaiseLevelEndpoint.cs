using ShardedKv.Core.Operations;
using ShardedKv.Http.Json;
using ShardedKv.Http.Problems;
using ShardedKv.Node.Http;
using ShardedKv.Node.Http.Problems;
using ShardedKv.Node.Http.Targets;

namespace ShardedKv.Node.Endpoints;

/// <summary><c>POST /v1/raise-level</c>: makes an upgrade final.</summary>
internal sealed class RaiseLevelEndpoint(IClusterOperator cluster)
{
    private static readonly TimeSpan WaitDefault = TimeSpan.FromSeconds(30);

    public async Task HandleAsync(Exchange exchange, RequestQuery query)
    {
        var document = new FeatureLevelDocument();
        try
        {
            document.FeatureLevel = await cluster.RaiseFeatureLevelAsync(query.Timeout ?? WaitDefault)
                .ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is InvalidOperationException or NotSupportedException)
        {
            await exchange.ProblemAsync(ControllerProblems.Refused(failure.Message.TrimEnd('.'))).ConfigureAwait(false);
            return;
        }
        catch (TimeoutException silence)
        {
            var unknown = new Problem(ProblemTypes.NotKnownTaken, $"It is safe to retry: {silence.Message}.")
            {
                RetryAfter = ProblemTypes.ElectionTime,
            };
            await exchange.ProblemAsync(unknown).ConfigureAwait(false);
            return;
        }

        var json = ContractJson.Line(document, ContractJson.Types.FeatureLevelDocument);
        await exchange.ContentAsync(json, "application/json").ConfigureAwait(false);
    }
}
