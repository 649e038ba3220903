using System.Collections.Immutable;
using ShardedKv.Core.Configurations;

namespace ShardedKv.Engine.Network;

/// <summary>What one node knows of the links between nodes: its own, and those that each reachable peer has reported.
/// Client nodes appear in no map but their own.</summary>
internal sealed record LinkMap(NodeName Self)
{
    /// <summary>The nodes that this node reaches.</summary>
    public ImmutableSortedDictionary<NodeName, LinkState> Own { get; private init; } =
        ImmutableSortedDictionary<NodeName, LinkState>.Empty;

    /// <summary>Increases with each change of <see cref="Own"/>.</summary>
    public long Version { get; private init; } = 1;

    /// <summary>The longest round trip from this node to a node that it reaches; zero if none is measured.</summary>
    public TimeSpan RoundTripMax => Own.Values.Max(link => link.RoundTrip) ?? TimeSpan.Zero;

    /// <summary>The same between any two nodes, as far as they have reported their links.</summary>
    public TimeSpan LongestRoundTrip { get; private init; }

    private ImmutableSortedDictionary<NodeName, ImmutableSortedDictionary<NodeName, LinkState>> Reports { get; init; } =
        ImmutableSortedDictionary<NodeName, ImmutableSortedDictionary<NodeName, LinkState>>.Empty;

    /// <returns>The nodes that <paramref name="node"/> reaches; null if that is not known, because this node does not
    /// reach it or it runs an earlier release.</returns>
    public ImmutableSortedDictionary<NodeName, LinkState>? LinksOf(NodeName node) =>
        node == Self ? Own : Reports.GetValueOrDefault(node);

    /// <returns>Null if <paramref name="from"/> does not reach <paramref name="to"/>, or that is not known.</returns>
    public LinkState? Between(NodeName from, NodeName to) => LinksOf(from)?.GetValueOrDefault(to);

    /// <param name="link">Null if the peer is unreachable. What it has reported is then forgotten.</param>
    /// <returns>This very map if the change is no news.</returns>
    public LinkMap With(NodeName peer, LinkState? link)
    {
        var told = Own.GetValueOrDefault(peer);
        if (link is null)
        {
            return told is null && !Reports.ContainsKey(peer)
                ? this
                : Measured(this with { Own = Own.Remove(peer), Reports = Reports.Remove(peer), Version = Version + 1 });
        }

        return told is null || link.DiffersFrom(told)
            ? Measured(this with { Own = Own.SetItem(peer, link), Version = Version + 1 })
            : this;
    }

    public LinkMap WithReport(NodeName peer, ImmutableSortedDictionary<NodeName, LinkState> links) =>
        Measured(this with { Reports = Reports.SetItem(peer, links) });

    /// <summary>The best relayed route through each neighbour: fewest relays first, then by round trip.</summary>
    public IReadOnlyList<Route> RoutesTo(NodeName peer)
    {
        List<(Route Route, TimeSpan Time)> routes = [];
        HashSet<NodeName> seen = [Self, peer];
        List<(NodeName Node, ImmutableArray<NodeName> Relays, TimeSpan Time)> reached = [(peer, [], TimeSpan.Zero)];

        // The search goes backwards from the peer, so for a dead one it ends after the first step.
        for (var relays = 1; relays <= Route.RelaysMax && reached.Count > 0; relays++)
        {
            var nearer = reached;
            reached = [];
            foreach (var node in Reports.Keys.Where(node => !seen.Contains(node)))
            {
                var onward = nearer.Where(next => Between(node, next.Node) is { CanRelay: true })
                    .Select(next => (next.Relays, Time: next.Time + TimeOf(node, next.Node)))
                    .ToList();
                if (onward.Count > 0)
                {
                    var best = onward.MinBy(next => next.Time);
                    reached.Add((node, best.Relays.Insert(0, node), best.Time));
                    seen.Add(node);
                }
            }

            routes.AddRange(reached.Where(first => Between(Self, first.Node) is { CanRelay: true })
                .Select(first => (Route: new Route(first.Relays), Time: first.Time + TimeOf(Self, first.Node)))
                .OrderBy(route => route.Time));
        }

        return routes.ConvertAll(route => route.Route);
    }

    /// <summary>Whether a node on the route is known to have lost the next one.</summary>
    public bool IsBroken(Route route, NodeName peer) => route.Relays.Prepend(Self)
        .Zip(route.Relays.Append(peer))
        .Any(hop => LinksOf(hop.First) is { } links && !links.ContainsKey(hop.Second));

    private static LinkMap Measured(LinkMap map) => map with
    {
        LongestRoundTrip = map.Reports.Values.Append(map.Own).SelectMany(links => links.Values)
            .Max(link => link.RoundTrip) ?? TimeSpan.Zero,
    };

    private TimeSpan TimeOf(NodeName from, NodeName to) => Between(from, to)?.RoundTrip ?? TimeSpan.Zero;
}
