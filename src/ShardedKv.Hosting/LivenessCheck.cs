using Akka.Hosting;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using ShardedKv.Actors;

namespace ShardedKv.Hosting;

/// <summary>Fails when only a restart of the process can help: the node has ended, or a replica cannot come back.
/// </summary>
internal sealed class LivenessCheck : IAkkaHealthCheck
{
    public Task<HealthCheckResult> CheckHealthAsync(
        AkkaHealthCheckContext context, CancellationToken cancellationToken = default)
    {
        var reason = context.ActorRegistry.TryGet<ShardedKvRegion>(out _)
            ? ShardedKvExtension.Get(context.ActorSystem).RestartReason
            : null;
        var failed = context.Registration?.FailureStatus ?? HealthStatus.Unhealthy;
        return Task.FromResult(
            reason is null ? HealthCheckResult.Healthy() : new(failed, $"{reason}; restart the process"));
    }
}
