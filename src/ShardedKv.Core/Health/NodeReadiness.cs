using ShardedKv.Actors.Status;

namespace ShardedKv.Core.Health;

/// <summary>Which of a cluster's nodes are ready. Drained nodes are no longer part of it, and do not count.</summary>
internal sealed class NodeReadiness(ClusterStatus status, HealthProbes probes)
{
    public IReadOnlyList<NodeRow> Voters { get; } =
        [.. status.Nodes.Where(node => !node.IsDrained && !node.IsReadOnly)];

    public IReadOnlyList<NodeRow> ReadOnly { get; } =
        [.. status.Nodes.Where(node => !node.IsDrained && node.IsReadOnly)];

    public string Summary => $"{Voters.Count(IsReady)} of {Voters.Count} nodes are ready"
        + (ReadOnly.Count == 0 ? "" : $", {ReadOnly.Count(IsReady)} of {ReadOnly.Count} read-only nodes are ready");

    public bool IsReady(NodeRow node) =>
        (node.Reachable || probes.Readiness.ContainsKey(node.Name)) && Obstacle(node) is null;

    /// <returns>Why the node is not ready. Null if it is, and if nothing at all was heard of it.</returns>
    public string? Obstacle(NodeRow node) =>
        probes.Readiness.TryGetValue(node.Name, out var probed) ? probed
        : node.IsStopping ? "it is stopping"
        : node.SupportedLevel < status.FeatureLevel
            ? $"its version does not support the cluster's feature level {status.FeatureLevel}, so upgrade it"
        : node.IsReady is null ? node.Fault
        : node.NotReadyReason;
}
