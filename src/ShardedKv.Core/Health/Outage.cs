using ShardedKv.Actors.Status;
using static ShardedKv.Core.Health.HealthWords;

namespace ShardedKv.Core.Health;

/// <summary>The part of <see cref="HealthEvaluator"/> that says which nodes are missing, and which to start.</summary>
/// <remarks>Silence does not prove that a node has stopped, and neither does a connection that a firewall may have
/// refused. So no node is called down, and a recovery, which could split a living cluster, is never suggested.
/// </remarks>
internal static class Outage
{
    /// <param name="running">The nodes that are known to run, because they have answered this machine.</param>
    /// <returns>Nothing if the reporting node reaches all nodes.</returns>
    public static IEnumerable<HealthFinding> Of(ClusterStatus status, IReadOnlyList<string>? running = null)
    {
        if (Special(status) is { } special)
        {
            yield return special;
            yield break;
        }

        var missing = Missing(status);
        string[] apart = [.. missing.Intersect(running ?? [])];
        string[] silent = [.. missing.Except(apart)];
        if (silent.Length > 0)
        {
            var nodes = status.Nodes.Count(node => !node.IsDrained && !node.IsReadOnly);
            yield return Finding(
                "nodes-unreachable", Degraded,
                $"{silent.Length} of {nodes} nodes {(silent.Length == 1 ? "is" : "are")} {NotReachable(status)}",
                Advice(status, silent));
        }

        if (apart.Length > 0)
        {
            yield return Finding(
                "nodes-cut-off", Degraded,
                $"{Listed(apart, "and")} {(apart.Length == 1 ? "is" : "are")} running, but {NotReachable(status)}",
                "Check the network between them.");
        }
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

    /// <summary>The cluster has stopped for another history. Neither starting nodes nor a recovery helps it.</summary>
    public static bool HasYielded(ClusterStatus status) =>
        StopOf(status) is not null || status.Nodes.Any(node => node.Self && YieldReason.Is(node.Fault));

    private static HealthFinding? StopOf(ClusterStatus status) => status.Nodes
        .FirstOrDefault(node => node is { Self: true, OtherHistory.Severity: Unavailable })?.OtherHistory;

    /// <summary>The states in which starting the missing nodes as they are would not help, or would do harm.</summary>
    private static HealthFinding? Special(ClusterStatus status) => status switch
    {
        _ when StopOf(status) is { } stop => stop,
        _ when HasYielded(status) => Finding(
            "cluster-yielded", Unavailable,
            "This cluster was created by accident beside an older one, and has stopped serving",
            "See the manual's page on recovery."),
        { Recovery.IsUnfinished: true } => Finding(
            "recovery-unfinished", Degraded, "A recovery is unfinished",
            "If none is running, run `skv recover` again. Keep the lost nodes off."),
        { Recovery.LostNodes: [_, ..] lost } => Finding(
            "nodes-given-up", Degraded, $"A recovery has given up {Listed([.. lost], "and")}",
            "Start each with an empty data directory. `skv backup --as-is` first saves what an old one has."),
        _ => null,
    };

    private static string Advice(ClusterStatus status, string[] down)
    {
        // Where a majority is lost, the nodes that would each bring it back alone.
        var hasMajorities = HasMajorities(status, down);
        var enough = hasMajorities ? [] : down.Where(one => HasMajorities(status, down.Except([one])));
        string[] replaced = hasMajorities
            ? [.. status.Nodes.Where(node => node.IsBeingReplaced).Select(node => node.Name).Intersect(down)]
            : [];
        string[] missed = [.. down.Except(replaced)];
        List<string> advice = replaced.Length == 0 ? [] : [$"The cluster is replacing {Listed(replaced, "and")}."];
        if (missed.Length > 0)
        {
            advice.Add($"Start {(enough.Any() ? Listed([.. enough], "or") : Listed(missed, "and"))}, "
                + $"or check the network if {(missed.Length == 1 ? "it is" : "they are")} running.");
        }

        var drainable = missed.Except(status.Nodes.Where(node => node.IsDraining).Select(node => node.Name)).ToList();
        if (drainable.Count > 0 && hasMajorities && CanDrainMissingNodes(status))
        {
            advice.Add($"Run `skv drain {string.Join(' ', drainable)}` if {(drainable.Count == 1 ? "it" : "they")} "
                + "will not come back.");
        }

        return string.Join(' ', advice);
    }

    private static bool CanDrainMissingNodes(ClusterStatus status) =>
        !status.Groups.IsEmpty && status.Groups.All(group => group.LeaderNode is not null);

    private static bool HasMajorities(ClusterStatus status, IEnumerable<string> down) =>
        status.Groups.All(group => HasMajority(group, node => !down.Contains(node)));

    private static bool HasMajority(GroupRow group, Func<string, bool> isUp)
    {
        var voters = group.Replicas.Where(replica => !replica.IsNonVoter).ToList();
        return 2 * voters.Count(replica => isUp(replica.Node)) > voters.Count;
    }

    private static string Listed(string[] names, string conjunction) =>
        names.Length == 1 ? names[0] : $"{string.Join(", ", names[..^1])} {conjunction} {names[^1]}";
}
