using System.Collections.Immutable;
using Akka.Actor;
using ShardedKv.Actors.Messages;
using ShardedKv.Actors.Time;
using ShardedKv.Core.Configurations;

namespace ShardedKv.Actors.Peers;

/// <summary>
/// Lists the other nodes and the client nodes that this process knows, each with its link and its reachability.
/// </summary>
/// <remarks>
/// The node actor, or the client actor on a client node, owns the table. Other threads may use only
/// <see cref="Network"/>, <see cref="Links"/> and <see cref="LinkTo"/>.
/// </remarks>
internal sealed class PeerTable(NodeClock clock, NodeName self = default)
{
    private const int NamedMax = 10;

    /// <summary>This advice is given only to a node that has heard from no other node since it started.</summary>
    private const string BootstrapHint =
        " (if the cluster has other nodes by now, name one in sharded-kv.bootstrap.nodes or in discovery)";

    /// <summary>A normal first connection takes less time than this.</summary>
    private static readonly TimeSpan ConnectingMax = TimeSpan.FromSeconds(2);

    private readonly Dictionary<NodeName, Peer> _peers = [];

    // This copy is immutable, because replicas read it from their own threads.
    private volatile ImmutableDictionary<NodeName, IActorRef> _links = ImmutableDictionary<NodeName, IActorRef>.Empty;
    private DiskIs? _disk;

    /// <summary>The map of which nodes reach each other, with their round trips. Any thread may use it.</summary>
    public SharedLinkMap Network { get; } = new(self);

    /// <summary>Nodes whose link is up.</summary>
    public IReadOnlyList<NodeName> Reachable => [.. Nodes.Where(p => p.Value.IsReachable).Select(p => p.Key)];

    /// <summary>Clients whose link is up.</summary>
    public IReadOnlyList<NodeName> Clients =>
        [.. _peers.Where(p => p.Value is { IsReachable: true, IsClient: true }).Select(p => p.Key)];

    /// <summary>The nodes whose link is up, each with the address from its last hello.</summary>
    public ImmutableArray<HeardRow> ReachableAddresses =>
        [.. Nodes.Where(p => p.Value.IsReachable).Select(p => new HeardRow(p.Key.Value, p.Value.AnnouncedAddress!))];

    /// <summary>
    /// A text that names the peers whose traffic falls back to Akka.Remote, with the reasons. Null if there are none.
    /// </summary>
    public string? FallbackWarning => string.Join("; ", _peers
        .Where(p => p.Value is { IsReachable: true, FallbackReason: not null })
        .Select(p => $"communicates with {p.Key} through Akka.Remote, which is slower: {p.Value.FallbackReason}"))
        is { Length: > 0 } detour ? detour : null;

    /// <summary>
    /// A text that names the nodes that this node cannot reach. Null if any node is connected, or if none has had time
    /// to answer.
    /// </summary>
    public string? IsolationWarning => Reachable.Count == 0 && Silent(ConnectingMax).Intersect(AllNodes).Any()
        ? "this node cannot reach "
            + string.Join(", ", Nodes.Take(NamedMax).Select(p => $"{p.Key} at {p.Value.Address}"))
            + (Nodes.Any(p => p.Value.AnnouncedAddress is not null) ? "" : BootstrapHint)
        : null;

    /// <summary>The link actor of each peer. Any thread may read it.</summary>
    public IReadOnlyDictionary<NodeName, IActorRef> Links => _links;

    /// <summary>Returns the link to a peer, or null if the peer is unknown. Any thread may call it.</summary>
    public IActorRef? LinkTo(NodeName node) => _links.GetValueOrDefault(node);

    /// <summary>Returns the link to a peer, or null if the peer is unknown or unreachable.</summary>
    public IActorRef? LinkThatIsUp(NodeName node) =>
        _peers.TryGetValue(node, out var peer) && peer.IsReachable ? peer.Link : null;

    private IEnumerable<KeyValuePair<NodeName, Peer>> Nodes => _peers.Where(p => !p.Value.IsClient);

    public IEnumerable<NodeName> All => _peers.Keys;

    /// <summary>All known peers except client nodes.</summary>
    public IEnumerable<NodeName> AllNodes => Nodes.Select(node => node.Key);

    public int Count => _peers.Count;

    public bool Contains(NodeName node) => _peers.ContainsKey(node);

    public void Add(NodeName node, IActorRef link, string address, bool isClient = false)
    {
        _peers.Add(node, new Peer(link, address, clock.Now.Milliseconds) { IsClient = isClient });
        _links = _links.Add(node, link);
        if (_disk is not null)
        {
            link.Tell(_disk);
        }
    }

    /// <summary>Has all links, including later ones, report this node's disk so.</summary>
    public void Announce(DiskIs disk)
    {
        if (disk != _disk)
        {
            TellAll(_disk = disk);
        }
    }

    /// <returns>The peer's link, which the caller must stop.</returns>
    public IActorRef Remove(NodeName node)
    {
        _peers.Remove(node, out var peer);
        _links = _links.Remove(node);
        return peer!.Link;
    }

    /// <summary>
    /// Returns the peers, including client nodes, whose link is down and whose last hello is older than
    /// <paramref name="longer"/>.
    /// </summary>
    public IReadOnlyList<NodeName> Silent(TimeSpan longer) => [.. _peers
        .Where(p => !p.Value.IsReachable && clock.Now.Milliseconds - p.Value.HeardAt > longer.TotalMilliseconds)
        .Select(p => p.Key)];

    /// <summary>
    /// Sends a message to the link to <paramref name="node"/>. It does nothing if the node is unknown.
    /// </summary>
    public void Tell(NodeName node, object message)
    {
        if (_peers.TryGetValue(node, out var peer))
        {
            peer.Link.Tell(message);
        }
    }

    public void TellAll(object message)
    {
        foreach (var peer in _peers.Values)
        {
            peer.Link.Tell(message);
        }
    }

    /// <summary>Records a hello from the peer, and marks the peer as reachable.</summary>
    /// <param name="detour">The value of <see cref="PeerSeen.FallbackReason"/>.</param>
    public void Seen(PeerIdentity peer, string? detour = null)
    {
        if (_peers.TryGetValue(peer.Node, out var known))
        {
            known.HttpAddress = peer.HttpAddress;
            known.AnnouncedAddress = peer.Address;
            known.IsReachable = true;
            known.FallbackReason = detour;
            known.HeardAt = clock.Now.Milliseconds;
        }
    }

    public void Lost(NodeName node)
    {
        if (_peers.TryGetValue(node, out var known))
        {
            known.IsReachable = false;
        }
    }

    /// <summary>
    /// Lists each node's name, Akka.Remote address and HTTP address, as its last hello gave them. Until the first
    /// hello, the address is the one for which its link was made, and the HTTP address is null.
    /// </summary>
    public IEnumerable<(NodeName Node, string Address, string? HttpAddress)> Addresses() =>
        Nodes.Select(p => (p.Key, p.Value.Address, p.Value.HttpAddress));

    private sealed class Peer(IActorRef link, string address, long madeAt)
    {
        public IActorRef Link => link;

        public string Address => AnnouncedAddress ?? address;

        public bool IsClient { get; init; }

        public string? HttpAddress { get; set; }

        /// <summary>The address from the peer's last hello, or null until the first one.</summary>
        public string? AnnouncedAddress { get; set; }

        public bool IsReachable { get; set; }

        public string? FallbackReason { get; set; }

        public long HeardAt { get; set; } = madeAt;
    }
}
