using System.Collections.Immutable;
using ShardedKv.Core.Configurations;

namespace ShardedKv.Engine.Network;

/// <summary>What one node knows of the links between nodes: its own, and those that each reachable peer has reported.
/// Client nodes appear in no map but their own.</summary>
/// <remarks>Routes are built as in a path-vector protocol: a node puts a neighbour in front of that neighbour's own
/// route. So it needs no report of a node that it does not reach yet, and a long route is found in one search.
/// </remarks>
internal sealed record LinkMap(NodeName Self)
{
    /// <summary>The nodes that this node reaches.</summary>
    public ImmutableSortedDictionary<NodeName, LinkState> Own { get; private init; } =
        ImmutableSortedDictionary<NodeName, LinkState>.Empty;

    /// <summary>The best route to each node for which this one cannot relay directly.</summary>
    public ImmutableSortedDictionary<NodeName, Route> Detours { get; private init; } =
        ImmutableSortedDictionary<NodeName, Route>.Empty;

    /// <summary>Increases with each change of <see cref="Own"/> or <see cref="Detours"/>.</summary>
    public long Version { get; private init; } = 1;

    /// <summary>Increases only with the changes that affect routes. The peers hear of those at once.</summary>
    public long RoutesVersion { get; private init; }

    /// <summary>The longest round trip from this node to a node that it reaches; zero if none is measured.</summary>
    public TimeSpan RoundTripMax => Own.Values.Max(link => link.RoundTrip) ?? TimeSpan.Zero;

    /// <summary>The other nodes that are read-only. They may be far away, and nothing is to depend on them.</summary>
    public ImmutableSortedSet<NodeName> ReadOnly { get; private init; } = [];

    /// <summary>The longest round trip between any two nodes that are not in <see cref="ReadOnly"/>, as far as they
    /// have reported their links.</summary>
    public TimeSpan LongestRoundTrip { get; private init; }

    private ImmutableSortedDictionary<NodeName, Report> Reports { get; init; } =
        ImmutableSortedDictionary<NodeName, Report>.Empty;

    private IEnumerable<NodeName> Neighbours => Own.Where(link => link.Value.CanRelay).Select(link => link.Key);

    /// <returns>The nodes that <paramref name="node"/> reaches; null if that is not known, because this node does not
    /// reach it or it runs an earlier release.</returns>
    public ImmutableSortedDictionary<NodeName, LinkState>? LinksOf(NodeName node) =>
        node == Self ? Own : Reports.GetValueOrDefault(node)?.Links;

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
                : Followed(this with { Own = Own.Remove(peer), Reports = Reports.Remove(peer), Version = Version + 1 });
        }

        return told is null || link.DiffersFrom(told)
            ? Followed(this with { Own = Own.SetItem(peer, link), Version = Version + 1 })
            : this;
    }

    /// <param name="detours">The peer's <see cref="Detours"/>.</param>
    public LinkMap WithReport(
        NodeName peer,
        ImmutableSortedDictionary<NodeName, LinkState> links,
        ImmutableSortedDictionary<NodeName, Route>? detours = null) =>
        Followed(this with { Reports = Reports.SetItem(peer, new Report(links, detours ?? Detours.Clear())) });

    /// <returns>This very map if the change is no news.</returns>
    public LinkMap WithReadOnly(IEnumerable<NodeName> nodes)
    {
        ImmutableSortedSet<NodeName> others = [.. nodes.Where(node => node != Self)];
        return others.SetEquals(ReadOnly) ? this : Followed(this with { ReadOnly = others });
    }

    public bool PassesReadOnly(Route route) => route.Relays.Any(ReadOnly.Contains);

    /// <summary>The best relayed route through each neighbour: fewest relays first, then by round trip. Routes through
    /// read-only nodes come after all others.</summary>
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

    /// <summary>Works out what follows from the links and reports of this map's successor.</summary>
    private LinkMap Followed(LinkMap next)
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

    private sealed record Report(
        ImmutableSortedDictionary<NodeName, LinkState> Links, ImmutableSortedDictionary<NodeName, Route> Detours)
    {
        public Route? RouteTo(NodeName peer) =>
            Links.GetValueOrDefault(peer) is { CanRelay: true } ? Route.Direct : Detours.GetValueOrDefault(peer);
    }
}
