using Akka.Hosting;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using ShardedKv.Actors;

namespace ShardedKv.Hosting;

/// <summary>Whether waiting can still help: a node that has ended does not begin again in its process.</summary>
internal sealed class LivenessCheck : IAkkaHealthCheck
{
    public async Task<HealthCheckResult> CheckHealthAsync(AkkaHealthCheckContext context, CancellationToken cancellationToken = default) =>
        context.ActorRegistry.TryGet<ShardedKvRegion>(out _) && ShardedKvExtension.Get(context.ActorSystem).Ended is { IsCompleted: true } ended
            ? new(context.Registration?.FailureStatus ?? HealthStatus.Unhealthy, $"{await ended.ConfigureAwait(false)}; restart the process")
            : HealthCheckResult.Healthy();
}
