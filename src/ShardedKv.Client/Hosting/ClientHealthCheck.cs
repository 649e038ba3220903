using Microsoft.Extensions.Diagnostics.HealthChecks;
using ShardedKv.Core.Requests;

namespace ShardedKv.Client.Hosting;

/// <summary>Counts the keys of an unused prefix, because such a request needs the leader of every shard.</summary>
internal sealed class ClientHealthCheck(IKvStore store) : IHealthCheck
{
    private const string UnusedPrefix = "sharded-kv-health-check/";

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(3);

    public async Task<HealthCheckResult> CheckHealthAsync(
        HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        try
        {
            await store.WithTimeout(Timeout).CountAsync(UnusedPrefix, cancellationToken).ConfigureAwait(false);
            return HealthCheckResult.Healthy("Every shard of the store answers.");
        }
        catch (KvException failure)
        {
            return new HealthCheckResult(context.Registration.FailureStatus, failure.Message, failure);
        }
    }
}
