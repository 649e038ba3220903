using ShardedKv.Core.Configurations;
using ShardedKv.Engine.Meta;

namespace ShardedKv.Engine.Controller;

/// <summary>Finds the cluster's preferred zone for leaders from the settings that the running nodes report.</summary>
/// <remarks>The controller's own setting is not enough: two nodes that prefer each other's zones would pass the meta
/// group back and forth.</remarks>
internal static class PreferredZone
{
    private const string Setting = "sharded-kv.preferred-leader-zone";
    private const int NodesNamedMax = 5;

    /// <summary>Returns the preferred zone. It is empty if no node names a zone, or if nodes name different
    /// ones.</summary>
    public static string Of(IEnumerable<NodeFacts> reports) =>
        reports.Select(report => report.PreferredLeaderZone).Where(zone => zone.Length > 0).Distinct().ToList()
            is [var only] ? only : "";

    /// <summary>Returns a sentence that says what is wrong with the setting, or null if nothing is.</summary>
    public static string? Warning(MetaState state, IReadOnlyCollection<NodeFacts> reports)
    {
        if (reports.All(report => report.PreferredLeaderZone.Length == 0))
        {
            return null;
        }

        var zone = Of(reports);
        var values = reports.OrderBy(report => report.Node)
            .GroupBy(report => report.PreferredLeaderZone, report => report.Node)
            .Select(nodes => $"{(nodes.Key.Length == 0 ? "not set" : $"'{nodes.Key}'")} on {Names(nodes)}")
            .ToList();
        var differs = $"{Setting} is {string.Join(" but ", values)}. Give all nodes the same value; until then,";
        if (zone.Length == 0)
        {
            return $"{differs} no zone is preferred.";
        }

        return Misspelling(state, zone)
            ?? (values.Count > 1 ? $"{differs} '{zone}' is preferred only while a node that names it runs." : null)
            ?? Absence(state, zone);
    }

    private static string? Misspelling(MetaState state, string zone)
    {
        var nodes = state.VotingNodes.Values;
        var alike = nodes.FirstOrDefault(
            node => node.Zone != zone && node.Zone.Equals(zone, StringComparison.OrdinalIgnoreCase));
        if (alike is not null)
        {
            return $"{Setting} is '{zone}', but the zone of {alike.Name} is '{alike.Zone}'. Letter case matters, so "
                + "that node is not preferred.";
        }

        return nodes.Any(node => node.Zone == zone) ? null
            : state.Nodes.Values.Any(node => node.Zone == zone)
                ? $"{Setting} is '{zone}', but that zone has only read-only nodes, which never lead."
            : $"{Setting} is '{zone}', but no node has that sharded-kv.node.zone, so no zone is preferred.";
    }

    private static string? Absence(MetaState state, string zone) => state.Placements.Values
        .Where(placement => NodeLoads.IsBalanced(state, placement.Group))
        .All(placement => placement.Staying.Any(replica => state.Nodes.GetValueOrDefault(replica.Node)?.Zone == zone))
            ? null
            : $"{Setting} is '{zone}', but some groups have no replica in that zone, and are led elsewhere.";

    private static string Names(IEnumerable<NodeName> nodes) => string.Join(", ", nodes.Take(NodesNamedMax))
        + (nodes.Skip(NodesNamedMax).Any() ? " and others" : "");
}
