using ShardedKv.Actors.Status;
using ShardedKv.Cli.Operations;
using ShardedKv.Cli.Terminal;

namespace ShardedKv.Cli.Inspection;

/// <summary>Says what is wrong with read-only nodes. The cluster does not depend on them, so none of it changes the
/// verdict on its health. The console's judge.js says the same.</summary>
internal static class ReadOnlyHealth
{
    /// <summary>A node that keeps up lags by about one round trip, even at a great distance.</summary>
    private const long LagMsMax = 10_000;

    public static IEnumerable<NodeRow> Nodes(ClusterStatus status) =>
        status.Nodes.Where(node => node is { IsReadOnly: true, IsDrained: false });

    /// <summary>Lines for the nodes that lag far behind, have a full disk, or have replicas that do not run.</summary>
    public static IEnumerable<string> Warnings(ClusterStatus status) => Nodes(status).SelectMany(
        node => Concerns(status, node), (node, concern) => Line($"{node.Name}: {concern}"));

    /// <param name="fault">Begins with the node's name.</param>
    public static string Line(string fault) => $"warning: read-only node {fault}";

    /// <summary>Why the node is not ready, as far as the status tells; null if it tells of no fault.</summary>
    public static string? FaultOf(ClusterStatus status, NodeRow node) =>
        !node.Reachable ? $"{node.Name}: {Outage.NotReachable(status)}. Start it, check the network, "
            + $"or run 'skv drain {node.Name}' if it will not come back"
        : node.IsStopping ? $"{node.Name}: it is stopping"
        : node.Fault is { } fault ? $"{node.Name}: {fault}"
        : null;

    /// <summary>Such as "12 entries (3s) behind"; null if the lag is unknown.</summary>
    public static string? Lag(NodeRow node) => node.LagEntries is not { } entries ? null
        : $"{entries} {(entries == 1 ? "entry" : "entries")}"
            + $"{(node.LagMs > 0 ? $" ({Cells.Time(node.LagMs)})" : "")} behind";

    private static IEnumerable<string> Concerns(ClusterStatus status, NodeRow node)
    {
        if (node.LagMs >= LagMsMax)
        {
            yield return $"it is {Lag(node) ?? $"{Cells.Time(node.LagMs)} behind"}";
        }

        if (node.IsDiskFull)
        {
            yield return "its disk is full";
        }

        var stopped = status.Groups
            .Where(group => group.ReadOnlyReplicas.Any(one => one.Node == node.Name && one.Role == "stopped"))
            .Select(group => $"g{group.Group}")
            .ToList();
        if (stopped.Count > 0)
        {
            yield return $"it has stopped following {string.Join(", ", stopped)}; see its log";
        }
    }
}
