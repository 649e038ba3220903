using Akka.Actor;
using ShardedKv.Actors.Links;
using ShardedKv.Actors.Nodes;
using ShardedKv.Actors.Peers;
using ShardedKv.Actors.Settings;
using ShardedKv.Actors.Time;
using ShardedKv.Core.Configurations;

namespace ShardedKv.Actors.Formation;

/// <summary>Asks for the cluster of a node that has a fixed list, and so answers no greeting.
/// Every node tells a client, so this poses as one. One caller.</summary>
/// <remarks>Akka.Remote would not do, because it drops what is sent to the IP address of a node that announces a host
/// name.</remarks>
internal sealed class LinkProbe(ILinkTransport links, ShardedKvSettings settings, ActorSystem system, NodeClock clock)
{
    private const long PauseMilliseconds = 2_000;

    private readonly OneShotHello _call = new(links, settings.Peer, () => clock.Now.Milliseconds);
    private readonly Dictionary<string, long> _askedAt = [];

    private readonly PeerWire.Hello _hello = new(
        NodeIdentity.OfClient(settings, system, links) with { Node = new NodeName($"client-{Guid.NewGuid():N}") },
        Link: 1,
        KnownLink: 0);

    /// <param name="addresses">Of actor systems. Those that were asked a moment ago are left out.</param>
    /// <param name="listener">Gets each answer as <see cref="HelloReceived"/>.</param>
    public void Ask(IEnumerable<string> addresses, IActorRef listener)
    {
        var now = clock.Now.Milliseconds;
        foreach (var (address, _) in _askedAt.Where(asked => now - asked.Value >= PauseMilliseconds).ToList())
        {
            _askedAt.Remove(address);
        }

        foreach (var address in addresses)
        {
            if (_askedAt.TryAdd(address, now) && LinksOf(address) is { } port)
            {
                _ = _call.TryAsync(port, _hello, listener);
            }
        }
    }

    /// <summary>If this node's settings fix its link port, the other node probably has the same one.</summary>
    private string? LinksOf(string address) => links.AddressOf(address)
        ?? (links.Address is { } own ? address[..address.LastIndexOf(':')] + own[own.LastIndexOf(':')..] : null);
}
