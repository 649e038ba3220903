using ShardedKv.Core.Configurations;
using ShardedKv.Engine.Meta;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Controller;

/// <summary>Spreads the leaders of the data groups over the nodes that are well placed to lead them, one move at a
/// time. A node that is drained is to lead none. A poorly placed leader is moved, even that of the meta group.
/// </summary>
internal static class LeaderSpread
{
    /// <summary>Chooses the next leadership transfer. Call it again when that transfer has finished or
    /// failed.</summary>
    /// <remarks>The node with the most leaders may share no group with a node that has two fewer. Leaderships are then
    /// passed along a chain of nodes, starting with the last hop. Each move shortens the chain, so the moves
    /// terminate.</remarks>
    /// <returns>Null if no move is needed or possible, and while the leader of any data group is unknown.</returns>
    public static LeaderMove? Next(MetaState state, PlannerSettings settings, ControllerFacts facts)
    {
        var loads = new NodeLoads(state, settings, facts);
        var led = new Dictionary<NodeName, int>();
        var links = new List<Link>();
        foreach (var placement in loads.Balanced)
        {
            if (!facts.Members.TryGetValue(placement.Group, out var fact)
                || placement.Find(fact.Leader) is not { } leader)
            {
                return null;
            }

            led[leader.Node] = led.GetValueOrDefault(leader.Node) + 1;
            links.AddRange(LinksOf(new PlacedGroup(placement, fact), leader, loads));
        }

        var from = links.Where(link => facts.Overloads?.Invoke(link.Group, link.To) != true)
            .ToLookup(link => link.From);
        return Leaving(loads, led, links) ?? OfMetaGroup(state, settings, facts, loads) ?? Chained(loads, led, from);
    }

    /// <summary>Moves the meta group's leader if it is poorly placed. The next controller will not know which nodes
    /// have just come back, so this waits until none has. By then all nodes have also reported their preferred
    /// zone.</summary>
    private static LeaderMove? OfMetaGroup(
        MetaState state, PlannerSettings settings, ControllerFacts facts, NodeLoads loads) =>
        facts.SteadyFor >= settings.SettledAfter
        && state.Placements.TryGetValue(MetaState.MetaGroup, out var placement)
        && facts.Members.TryGetValue(MetaState.MetaGroup, out var fact) && placement.Find(fact.Leader) is { } leader
            ? LinksOf(new PlacedGroup(placement, fact), leader, loads).FirstOrDefault(link => link.IsFromPoorFit)?.Move
            : null;

    /// <summary>Moves a leader off a node that is being drained or is poorly placed.</summary>
    private static LeaderMove? Leaving(NodeLoads loads, Dictionary<NodeName, int> led, List<Link> links) => links
        .Where(link => loads.IsDraining(link.From) || link.IsFromPoorFit)
        .OrderBy(link => link.Group)
        .ThenBy(link => link.Order(led))
        .FirstOrDefault()?.Move;

    /// <summary>Searches breadth-first from the busiest nodes for a node that leads at least two groups
    /// fewer.</summary>
    private static LeaderMove? Chained(NodeLoads loads, Dictionary<NodeName, int> led, ILookup<NodeName, Link> from)
    {
        // All searches share this set. A node that was no target for a start with more leaders is none for a start with
        // fewer.
        var seen = new HashSet<NodeName>();
        foreach (var first in loads.Usable.Select(node => node.Name)
            .OrderByDescending(node => led.GetValueOrDefault(node)))
        {
            var most = led.GetValueOrDefault(first) - 2;
            seen.Add(first);
            for (NodeName[] reached = [first]; most >= 0 && reached.Length > 0;)
            {
                Link[] next = [.. reached.SelectMany(node => from[node])
                    .Where(link => !seen.Contains(link.To)).OrderBy(link => link.Order(led))];
                if (next is [var last, ..] && led.GetValueOrDefault(last.To) <= most)
                {
                    return last.Move;
                }

                reached = [.. next.Select(link => link.To).Where(seen.Add)];
            }
        }

        return null;
    }

    /// <summary>Lists the possible transfers from a group's leader to its other voters. There are none during a
    /// membership change, which a transfer would delay.</summary>
    private static IEnumerable<Link> LinksOf(
        PlacedGroup group, ReplicaPlacement leader, NodeLoads loads) => group.IsChanging
        ? []
        : group.Placement.Staying
            .Where(replica => replica != leader && loads.MayLead(group.Placement, replica))
            .Select(replica => new Link(
                group.Placement.Group, leader.Node, replica.Node, replica.Replica,
                replica == group.Placement.Staying.First())
            {
                IsFromPoorFit = loads.FitOf(group.Placement, leader) == LeaderFit.Poor,
            });

    /// <summary>A possible transfer of one group's leadership, which is an edge in the graph of nodes.</summary>
    private sealed record Link(GroupId Group, NodeName From, NodeName To, ReplicaId Replica, bool IsPreferred)
    {
        public bool IsFromPoorFit { get; init; }

        public LeaderMove Move => new(Group, Replica);

        public (int, bool, GroupId, NodeName) Order(Dictionary<NodeName, int> led) =>
            (led.GetValueOrDefault(To), !IsPreferred, Group, To);
    }
}
