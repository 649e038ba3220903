using ShardedKv.Actors.Status;
using ShardedKv.Engine.Bootstrap;

namespace ShardedKv.Cli.Operations;

/// <summary>Says which nodes are down, and which of them to start. The console's judge.js says the same.</summary>
internal static class Outage
{
    /// <returns>Such as "2 of 3 nodes are down. Start n2 or n3."; nothing if no node is down.</returns>
    public static IEnumerable<string> Lines(ClusterStatus status)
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

        var nodes = status.Nodes.Where(node => !node.IsDrained).ToArray();
        var down = nodes.Where(node => !node.Reachable).Select(node => node.Name).ToArray();
        if (down.Length == 0)
        {
            return [];
        }

        // Where a majority is lost, the nodes that would each bring it back alone.
        var enough = HasMajorities(status, down) ? [] : down.Where(one => HasMajorities(status, down.Except([one])));
        string[] replaced = HasMajorities(status, down)
            ? [.. nodes.Where(node => node is { Reachable: false, IsBeingReplaced: true }).Select(node => node.Name)]
            : [];
        string[] missed = [.. down.Except(replaced)];
        var line = $"{down.Length} of {nodes.Length} nodes {(down.Length == 1 ? "is" : "are")} down.";
        if (replaced.Length > 0)
        {
            line += $" The cluster is replacing {Listed(replaced, "and")}.";
        }

        if (missed.Length > 0)
        {
            line += $" Start {(enough.Any() ? Listed([.. enough], "or") : Listed(missed, "and"))}.";
        }

        return [line];
    }

    /// <summary>Neither starting nodes nor a recovery helps such a cluster.</summary>
    public static bool HasYielded(ClusterStatus status) =>
        status.Nodes.Any(node => node.Self && YieldReason.Is(node.Fault));

    /// <summary>Whether the nodes that are down have most replicas of some group.</summary>
    public static bool LacksMajority(ClusterStatus status) =>
        !HasMajorities(status, [.. status.Nodes.Where(node => !node.Reachable).Select(node => node.Name)]);

    private static bool HasMajorities(ClusterStatus status, IEnumerable<string> down) => status.Groups.All(group =>
        2 * group.Replicas.Count(replica => !down.Contains(replica.Node)) > group.Replicas.Length);

    private static string Listed(string[] names, string conjunction) =>
        names.Length == 1 ? names[0] : $"{string.Join(", ", names[..^1])} {conjunction} {names[^1]}";
}
