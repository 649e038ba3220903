using Akka.Actor;
using Akka.Hosting;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using ShardedKv.Actors;
using ShardedKv.Actors.Failover;
using ShardedKv.Actors.Status;

namespace ShardedKv.Hosting;

/// <summary>Whether this node, or client, serves requests now; if not, what it waits for.</summary>
internal sealed class ReadinessCheck : IAkkaHealthCheck
{
    public async Task<HealthCheckResult> CheckHealthAsync(AkkaHealthCheckContext context, CancellationToken cancellationToken = default)
    {
        if (!context.ActorRegistry.TryGet<ShardedKvRegion>(out _))
        {
            return Missing(context, "the node has not started");
        }

        try
        {
            var system = context.ActorSystem;
            var health = system.HasExtension<ShardedKvClientNode>() ? ShardedKvClientNode.Get(system).HealthAsync() : ShardedKvExtension.Get(system).HealthAsync();
            var answer = await health.WaitAsync(cancellationToken).ConfigureAwait(false);
            var links = answer is NodeHealth.Serving { LinkWarning: { } broken } ? $"; {broken}" : "";
            return answer switch
            {
                NodeHealth.NotServing missing => Missing(context, missing.Reason),
                NodeHealth.Serving { Warning: { } warning } =>
                    HealthCheckResult.Degraded($"serving, but {warning}{links}"),
                _ when system.HasExtension<SystemMember>() && SystemMember.Get(system).LastVerdict is { } verdict =>
                    HealthCheckResult.Healthy($"serving; a former member at {verdict}{links}"),
                _ => HealthCheckResult.Healthy($"serving{links}"),
            };
        }
        catch (AskTimeoutException)
        {
            return Missing(context, "the node does not answer");
        }
    }

    private static HealthCheckResult Missing(AkkaHealthCheckContext context, string reason) => new(context.Registration?.FailureStatus ?? HealthStatus.Unhealthy, reason);
}
