using Akka.Actor;
using Akka.Hosting;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using ShardedKv.Actors;
using ShardedKv.Actors.Failover;
using ShardedKv.Actors.Status;
using ShardedKv.Actors.Stores;

namespace ShardedKv.Hosting;

/// <summary>Whether this node, or client, serves requests now; if not, what it waits for. A node that serves also
/// shows the verdict on the cluster and its findings.</summary>
/// <remarks>The status of the check is that of this node alone. Orchestrators act on it, and must not take a node out
/// of service for another node's fault.</remarks>
internal sealed class ReadinessCheck : IAkkaHealthCheck
{
    /// <summary>As for the status over HTTP, so that both give the same verdict on a slow node.</summary>
    private static readonly TimeSpan ReportsWait = TimeSpan.FromSeconds(2);

    /// <summary>Probes often allow only a second, so a slow status is left to the next check.</summary>
    private static readonly TimeSpan StatusWait = TimeSpan.FromMilliseconds(250);

    /// <summary>A status asks every node, which is too much work for each of many probes.</summary>
    private static readonly TimeSpan RefreshAfter = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan VerdictAgeMax = TimeSpan.FromMinutes(1);

    private volatile Verdict? _last;

    public async Task<HealthCheckResult> CheckHealthAsync(
        AkkaHealthCheckContext context, CancellationToken cancellationToken = default)
    {
        if (!context.ActorRegistry.TryGet<ShardedKvRegion>(out _))
        {
            return Missing(context, "the node has not started");
        }

        try
        {
            var system = context.ActorSystem;
            var node = system.HasExtension<ShardedKvClientNode>() ? null : ShardedKvExtension.Get(system);
            var health = node?.HealthAsync() ?? ShardedKvClientNode.Get(system).HealthAsync();
            var answer = await health.WaitAsync(cancellationToken).ConfigureAwait(false);
            if (answer is not NodeHealth.Serving serving)
            {
                return Missing(context, ((NodeHealth.NotServing)answer).Reason);
            }

            var cluster = node is null ? null : await ClusterHealthAsync(node, cancellationToken).ConfigureAwait(false);
            return Serving(serving, system, cluster);
        }
        catch (AskTimeoutException)
        {
            return Missing(context, "the node does not answer");
        }
    }

    private static HealthCheckResult Missing(AkkaHealthCheckContext context, string reason) =>
        new(context.Registration?.FailureStatus ?? HealthStatus.Unhealthy, reason);

    private static HealthCheckResult Serving(NodeHealth.Serving serving, ActorSystem system, ClusterHealth? cluster)
    {
        var own = serving.Warning is { } warning ? $"serving, but {warning}"
            : system.HasExtension<SystemMember>() && SystemMember.Get(system).LastVerdict is { } verdict
                ? $"serving; a former member at {verdict}"
                : "serving";
        var description = serving.LinkWarning is { } broken ? $"{own}; {broken}" : own;
        var data = new Dictionary<string, object>(StringComparer.Ordinal);

        // A client has no status, and that of a node may be some seconds old.
        foreach (var finding in StoreComparison.Get(system).Calls.Findings)
        {
            data[finding.Code] = finding.ToString();
            var isListed = cluster?.Findings.Any(known => known.Code == finding.Code) == true;
            description += isListed ? "" : $"; {finding.Code}";
        }

        if (cluster is not null)
        {
            data["verdict"] = cluster.Verdict;
            foreach (var findings in cluster.Findings.GroupBy(finding => finding.Code))
            {
                data[findings.Key] = string.Join('\n', findings);
            }

            var codes = string.Join(", ", cluster.Findings.Select(finding => finding.Code).Distinct());
            description += codes.Length == 0 ? "" : $"; the cluster is {cluster.Verdict} (findings: {codes})";
        }

        return new(serving.Warning is null ? HealthStatus.Healthy : HealthStatus.Degraded, description, data: data);
    }

    /// <returns>Null if the node has given no status lately.</returns>
    private async Task<ClusterHealth?> ClusterHealthAsync(ShardedKvExtension node, CancellationToken cancellation)
    {
        if (_last?.IsYoungerThan(RefreshAfter) != true)
        {
            await RefreshAsync(node).WaitAsync(StatusWait, cancellation)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        return _last is { } last && last.IsYoungerThan(VerdictAgeMax) ? last.Health : null;
    }

    private async Task RefreshAsync(ShardedKvExtension node)
    {
        try
        {
            var status = await node.Operator.StatusAsync(ReportsWait).ConfigureAwait(false);
            _last = new Verdict(status.Health, TimeProvider.System.GetTimestamp());
        }
        catch (TimeoutException)
        {
            _last = null;
        }
    }

    private sealed record Verdict(ClusterHealth? Health, long At)
    {
        public bool IsYoungerThan(TimeSpan age) => TimeProvider.System.GetElapsedTime(At) < age;
    }
}
