using ShardedKv.Actors.Status;
using ShardedKv.Engine.Bootstrap;

namespace ShardedKv.Cli.Operations;

/// <summary>Says which nodes are missing, and which of them to start. The console's judge.js says the same.</summary>
/// <remarks>Silence does not prove that a node has stopped, and neither does a connection that a firewall may have
/// refused. So no node is called down, and a recovery, which could split a living cluster, is never suggested.
/// </remarks>
internal static class Outage
{
    /// <param name="running">The nodes that are known to run, because they have answered this machine.</param>
    /// <returns>Nothing if the reporting node reaches all nodes.</returns>
    public static IEnumerable<string> Lines(ClusterStatus status, IReadOnlyList<string>? running = null)
    {
        if (HasYielded(status))
        {
            return ["This cluster was created by accident beside an older one, and has stopped serving."];
        }

        if (status.Recovery is { IsUnfinished: true })
        {
            return ["A recovery is unfinished. If none is running, run `skv recover` again. Keep the lost nodes off."];
        }

        if (status.Recovery is { LostNodes: [_, ..] lost })
        {
            return [$"A recovery has given up {Listed([.. lost], "and")}. Start each with an empty data directory."];
        }

        var missing = Missing(status);
        string[] apart = [.. missing.Intersect(running ?? [])];
        string[] silent = [.. missing.Except(apart)];
        List<string> lines = silent.Length == 0 ? [] : [Advice(status, silent)];
        if (apart.Length > 0)
        {
            lines.Add($"{Listed(apart, "and")} {(apart.Length == 1 ? "is" : "are")} running, but "
                + $"{NotReachable(status)}. Check the network between them.");
        }

        return lines;
    }

    /// <summary>Points to the manual if no sign of life is known of a majority of some group.</summary>
    /// <param name="views">Every status that this machine has got.</param>
    /// <param name="answered">The nodes that have answered this machine in any other way.</param>
    /// <returns>Null if every group has a leader or a living majority, or if other advice applies.</returns>
    public static string? Help(IReadOnlyList<ClusterStatus> views, IEnumerable<string> answered)
    {
        var alive = views.SelectMany(view => view.Nodes).Where(node => node.Reachable).Select(node => node.Name)
            .Concat(answered).ToHashSet();
        var lacksMajority = views.SelectMany(view => view.Groups).GroupBy(group => group.Group).Any(rows => rows.All(
            group => group is { LeaderNode: null, Replicas.IsEmpty: false } && !HasMajority(group, alive.Contains)));
        return lacksMajority && !views.Any(view => HasYielded(view) || view.Recovery is not null)
            ? "This machine cannot reach a majority either. If the missing nodes cannot come back, "
                + "see the manual's page on faults, and do not wipe any node."
            : null;
    }

    /// <summary>The cluster's voting nodes that the reporting node does not reach.</summary>
    public static string[] Missing(ClusterStatus status) => [.. status.Nodes.Where(IsMissed).Select(node => node.Name)];

    public static bool IsMissed(NodeRow node) => node is { Reachable: false, IsDrained: false, IsReadOnly: false };

    /// <returns>The node that made the report; null if it has no cluster yet.</returns>
    public static string? Reporter(ClusterStatus status) => status.Nodes.FirstOrDefault(node => node.Self)?.Name;

    public static string NotReachable(ClusterStatus status) =>
        $"not reachable from {Reporter(status) ?? "the node that answered"}";

    /// <summary>Neither starting nodes nor a recovery helps such a cluster.</summary>
    public static bool HasYielded(ClusterStatus status) =>
        status.Nodes.Any(node => node.Self && YieldReason.Is(node.Fault));

    private static string Advice(ClusterStatus status, string[] down)
    {
        var nodes = status.Nodes.Where(node => !node.IsDrained && !node.IsReadOnly).ToArray();

        // Where a majority is lost, the nodes that would each bring it back alone.
        var enough = HasMajorities(status, down) ? [] : down.Where(one => HasMajorities(status, down.Except([one])));
        string[] replaced = HasMajorities(status, down)
            ? [.. nodes.Where(node => node.IsBeingReplaced).Select(node => node.Name).Intersect(down)]
            : [];
        string[] missed = [.. down.Except(replaced)];
        var line = $"{down.Length} of {nodes.Length} nodes {(down.Length == 1 ? "is" : "are")} {NotReachable(status)}.";
        if (replaced.Length > 0)
        {
            line += $" The cluster is replacing {Listed(replaced, "and")}.";
        }

        if (missed.Length > 0)
        {
            line += $" Start {(enough.Any() ? Listed([.. enough], "or") : Listed(missed, "and"))}, "
                + $"or check the network if {(missed.Length == 1 ? "it is" : "they are")} running.";
        }

        return line;
    }

    private static bool HasMajorities(ClusterStatus status, IEnumerable<string> down) =>
        status.Groups.All(group => HasMajority(group, node => !down.Contains(node)));

    private static bool HasMajority(GroupRow group, Func<string, bool> isUp) =>
        2 * group.Replicas.Count(replica => isUp(replica.Node)) > group.Replicas.Length;

    private static string Listed(string[] names, string conjunction) =>
        names.Length == 1 ? names[0] : $"{string.Join(", ", names[..^1])} {conjunction} {names[^1]}";
}
