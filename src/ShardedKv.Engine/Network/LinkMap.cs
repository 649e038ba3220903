using System.Collections.Immutable;
using ShardedKv.Core.Configurations;

namespace ShardedKv.Engine.Network;

/// <summary>An immutable map of the links between nodes as one node knows them: its own links, and those that each
/// reachable peer has reported. Client nodes appear in no map but their own.</summary>
/// <remarks>Routes are built as in a path-vector protocol: a node puts a neighbour in front of that neighbour's own
/// route. So it needs no report from a node that it does not reach yet, and a long route is found in one
/// search.</remarks>
internal sealed record LinkMap(NodeName Self)
{
    /// <summary>This node's links to the nodes that it reaches.</summary>
    public ImmutableSortedDictionary<NodeName, LinkState> Own { get; private init; } =
        ImmutableSortedDictionary<NodeName, LinkState>.Empty;

    /// <summary>The best route to each node for which this one cannot relay directly.</summary>
    public ImmutableSortedDictionary<NodeName, Route> Detours { get; private init; } =
        ImmutableSortedDictionary<NodeName, Route>.Empty;

    /// <summary>Increases with each change of <see cref="Own"/> or <see cref="Detours"/>.</summary>
    public long Version { get; private init; } = 1;

    /// <summary>Increases only with the changes that affect routes. The peers hear of those at once.</summary>
    public long RoutesVersion { get; private init; }

    /// <summary>The longest round trip from this node to a node that it reaches, or zero if none is measured.</summary>
    public TimeSpan RoundTripMax => Own.Values.Max(link => link.RoundTrip) ?? TimeSpan.Zero;

    /// <summary>The other nodes that are read-only. They may be far away, and nothing is to depend on them.</summary>
    public ImmutableSortedSet<NodeName> ReadOnly { get; private init; } = [];

    /// <summary>The longest round trip between any two nodes that are not in <see cref="ReadOnly"/>, as far as they
    /// have reported their links.</summary>
    public TimeSpan LongestRoundTrip { get; private init; }

    private ImmutableSortedDictionary<NodeName, Report> Reports { get; init; } =
        ImmutableSortedDictionary<NodeName, Report>.Empty;

    private IEnumerable<NodeName> Neighbours => Own.Where(link => link.Value.CanRelay).Select(link => link.Key);

    /// <summary>Returns the links of <paramref name="node"/>. The result is null if they are unknown, because that node
    /// is unreachable.</summary>
    public ImmutableSortedDictionary<NodeName, LinkState>? LinksOf(NodeName node) =>
        node == Self ? Own : Reports.GetValueOrDefault(node)?.Links;

    /// <summary>Returns the link from <paramref name="from"/> to <paramref name="to"/>, or null if there is none or it
    /// is unknown.</summary>
    public LinkState? Between(NodeName from, NodeName to) => LinksOf(from)?.GetValueOrDefault(to);

    /// <summary>Updates this node's link to a peer.</summary>
    /// <param name="link">Null if the peer is unreachable. Its report is then forgotten.</param>
    /// <returns>This same instance if nothing has changed enough to tell the peers.</returns>
    public LinkMap With(NodeName peer, LinkState? link)
    {
        var told = Own.GetValueOrDefault(peer);
        if (link is null)
        {
            return told is null && !Reports.ContainsKey(peer)
                ? this
                : Recompute(
                    this with { Own = Own.Remove(peer), Reports = Reports.Remove(peer), Version = Version + 1 });
        }

        return told is null || link.DiffersFrom(told)
            ? Recompute(this with { Own = Own.SetItem(peer, link), Version = Version + 1 })
            : this;
    }

    /// <summary>Records the links that a peer has reported.</summary>
    /// <param name="detours">The peer's <see cref="Detours"/>.</param>
    public LinkMap WithReport(
        NodeName peer,
        ImmutableSortedDictionary<NodeName, LinkState> links,
        ImmutableSortedDictionary<NodeName, Route>? detours = null) =>
        Recompute(this with { Reports = Reports.SetItem(peer, new Report(links, detours ?? Detours.Clear())) });

    /// <summary>Sets the read-only nodes. It returns this same instance if they have not changed.</summary>
    public LinkMap WithReadOnly(IEnumerable<NodeName> nodes)
    {
        ImmutableSortedSet<NodeName> others = [.. nodes.Where(node => node != Self)];
        return others.SetEquals(ReadOnly) ? this : Recompute(this with { ReadOnly = others });
    }

    public bool PassesReadOnly(Route route) => route.Relays.Any(ReadOnly.Contains);

    /// <summary>Returns the best relayed route through each neighbour, sorted by the number of relays and then by round
    /// trip. Routes through read-only nodes come after all others.</summary>
    public IReadOnlyList<Route> RoutesTo(NodeName peer) =>
    [
        .. from first in Neighbours
           where first != peer
           let onward = Reports.GetValueOrDefault(first)?.RouteTo(peer)
           where onward is not null && onward.Relays.Length < Route.RelaysMax && !onward.Relays.Contains(Self)
           let route = new Route(onward.Relays.Insert(0, first))
           let time = TimeOf(Self, first) + TimeOf(first, onward.Relays.FirstOrDefault(peer))
           orderby PassesReadOnly(route), onward.Relays.Length, time
           select route,
    ];

    /// <summary>Whether a node on the route is known to have lost the next one.</summary>
    public bool IsBroken(Route route, NodeName peer) => route.Relays.Prepend(Self)
        .Zip(route.Relays.Append(peer))
        .Any(hop => LinksOf(hop.First) is { } links && !links.ContainsKey(hop.Second));

    /// <summary>Recomputes the detours, versions and longest round trip of a changed copy of this map.</summary>
    private LinkMap Recompute(LinkMap next)
    {
        var detours = next.Reports.Values.SelectMany(report => report.Links.Keys.Concat(report.Detours.Keys))
            .Except(next.Neighbours.Append(Self))
            .SelectMany(peer => next.RoutesTo(peer).Take(1).Select(route => KeyValuePair.Create(peer, route)))
            .ToImmutableSortedDictionary();
        var hasNews = !detours.SequenceEqual(Detours) || !next.Neighbours.SequenceEqual(Neighbours);
        return next with
        {
            Detours = detours,
            Version = hasNews ? Version + 1 : next.Version,
            RoutesVersion = hasNews ? RoutesVersion + 1 : RoutesVersion,
            LongestRoundTrip = next.Reports.RemoveRange(next.ReadOnly).Values.Select(report => report.Links)
                .Append(next.Own)
                .SelectMany(links => links.RemoveRange(next.ReadOnly).Values)
                .Max(link => link.RoundTrip) ?? TimeSpan.Zero,
        };
    }

    private TimeSpan TimeOf(NodeName from, NodeName to) => Between(from, to)?.RoundTrip ?? TimeSpan.Zero;

    /// <summary>The links and detours that one peer has reported.</summary>
    private sealed record Report(
        ImmutableSortedDictionary<NodeName, LinkState> Links, ImmutableSortedDictionary<NodeName, Route> Detours)
    {
        public Route? RouteTo(NodeName peer) =>
            Links.GetValueOrDefault(peer) is { CanRelay: true } ? Route.Direct : Detours.GetValueOrDefault(peer);
    }
}
