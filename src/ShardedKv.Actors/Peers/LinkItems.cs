using System.Collections.Immutable;
using Akka.Actor;
using ShardedKv.Actors.Peers.Wire;
using ShardedKv.Core.Configurations;
using ShardedKv.Engine.Network;

namespace ShardedKv.Actors.Peers;

/// <summary>Addresses, forwards and decodes the <see cref="LinkItem"/> of peer.proto. Any thread may call it.</summary>
/// <remarks>
/// A relay never dials. It passes items from one of its links to another, so both nodes have shown it their
/// certificates and belong to its cluster, and a path holds names, never addresses.
/// </remarks>
internal static class LinkItems
{
    /// <summary>Sends an item to the peer of <paramref name="options"/> on a route that is not direct.</summary>
    public static void Send(PeerLinkOptions options, Route route, LinkItem item)
    {
        item.Path.Add(options.Self.Node.Value);
        item.Path.AddRange(route.Relays.Select(relay => relay.Value));
        item.Path.Add(options.Peer.Value);
        (item.Hop, item.Link) = (1, options.Link);
        options.LinkTo(route.Relays[0])?.Tell(new RelayHop(item, IsFromClient: false), ActorRefs.NoSender);
    }

    /// <summary>
    /// Validates a relayed item that arrived from the peer of <paramref name="options"/>. It forwards the item to the
    /// next hop, or delivers it if this node is its destination.
    /// </summary>
    /// <param name="node">The node actor, which creates a link if the sender has none yet.</param>
    public static void ForwardOrDeliver(PeerLinkOptions options, LinkItem item, IActorRef node)
    {
        var (path, hop) = (item.Path, (int)item.Hop);
        var isValid = path.Count is >= 3 and <= Route.RelaysMax + 2 && hop >= 1 && hop < path.Count
            && path[hop - 1] == options.Peer.Value && path[hop] == options.Self.Node.Value
            && (hop == 1 || !options.IsClient) && path.Distinct().Count() == path.Count;
        if (!isValid)
        {
            return;
        }

        if (hop < path.Count - 1)
        {
            item.Hop++;
            var next = options.Self.IsClient ? null : options.LinkTo(new NodeName(path[hop + 1]));
            next?.Tell(new RelayHop(item, options.IsClient), ActorRefs.NoSender);
        }
        else if (options.LinkTo(new NodeName(path[0])) is { } link)
        {
            link.Tell(new LinkItemArrived(item), ActorRefs.NoSender);
        }
        else if (item.Hello?.Node == path[0])
        {
            node.Tell(HelloCodec.Read(item.Hello), ActorRefs.NoSender);
        }
    }

    /// <summary>Returns the route for an answer, which is the item's path in reverse.</summary>
    public static Route RouteBack(LinkItem item) => item.Path.Count == 0
        ? Route.Direct
        : new Route([.. item.Path.Skip(1).SkipLast(1).Reverse().Select(relay => new NodeName(relay))]);

    public static LinkReport Report(LinkMap map) => new()
    {
        Version = map.Version,
        Links =
        {
            map.Own.Select(link => new ReportedLink
            {
                Node = link.Key.Value,
                Via = link.Value.Via?.Value ?? "",
                RoundTripMs = (int)(link.Value.RoundTrip?.TotalMilliseconds ?? -1),
                CanRelay = link.Value.CanRelay,
                IsCut = link.Value.IsCut,
            }),
        },
        Detours =
        {
            map.Detours.Select(detour => new ReportedDetour
            {
                Node = detour.Key.Value,
                Relays = { detour.Value.Relays.Select(relay => relay.Value) },
            }),
        },
    };

    public static ImmutableSortedDictionary<NodeName, Route> ReadDetours(LinkReport report) =>
        report.Detours.DistinctBy(detour => detour.Node).ToImmutableSortedDictionary(
            detour => new NodeName(detour.Node),
            detour => new Route([.. detour.Relays.Select(relay => new NodeName(relay))]));

    public static ImmutableSortedDictionary<NodeName, LinkState> Read(LinkReport report) =>
        report.Links.DistinctBy(link => link.Node).ToImmutableSortedDictionary(
            link => new NodeName(link.Node),
            link => new LinkState(
                link.Via.Length == 0 ? null : new NodeName(link.Via),
                link.RoundTripMs < 0 ? null : TimeSpan.FromMilliseconds(link.RoundTripMs),
                link.CanRelay)
            { IsCut = link.IsCut });
}
