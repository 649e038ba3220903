using System.Collections.Immutable;
using Akka.Actor;
using ShardedKv.Actors.Messages;
using ShardedKv.Actors.Time;
using ShardedKv.Core.Configurations;

namespace ShardedKv.Actors.Peers;

/// <summary>The other nodes that this node knows, each with its link, and the clients that ask here.</summary>
internal sealed class PeerTable(NodeClock clock, NodeName self = default)
{
    private const int NamedMax = 10;

    /// <summary>It only helps a node that has met no other since its start.</summary>
    private const string BootstrapHint =
        " (if the cluster has other nodes by now, name one in sharded-kv.bootstrap.nodes or in discovery)";

    /// <summary>An ordinary first connection is made sooner.</summary>
    private static readonly TimeSpan ConnectingMax = TimeSpan.FromSeconds(2);

    private readonly Dictionary<NodeName, Peer> _peers = [];

    // Replicas look into it from their own threads.
    private volatile ImmutableDictionary<NodeName, IActorRef> _links = ImmutableDictionary<NodeName, IActorRef>.Empty;

    /// <summary>Who reaches whom, and how fast. From any thread.</summary>
    public SharedLinkMap Network { get; } = new(self);

    /// <summary>Nodes whose link is up.</summary>
    public IReadOnlyList<NodeName> There => [.. Nodes.Where(p => p.Value.IsThere).Select(p => p.Key)];

    /// <summary>Clients whose link is up.</summary>
    public IReadOnlyList<NodeName> Clients => [.. _peers.Where(p => p.Value is { IsThere: true, IsClient: true }).Select(p => p.Key)];

    /// <summary>Nodes whose link is up, and where each says that it is.</summary>
    public ImmutableArray<HeardRow> Heard => [.. Nodes.Where(p => p.Value.IsThere).Select(p => new HeardRow(p.Key.Value, p.Value.SpeaksFrom!))];

    /// <summary>Which nodes cannot be connected with, so that Akka.Remote carries their traffic, and why; null: none.</summary>
    public string? Detour => string.Join("; ", _peers
        .Where(p => p.Value is { IsThere: true, Detour: not null })
        .Select(p => $"communicates with {p.Key} through Akka.Remote, which is slower: {p.Value.Detour}"))
        is { Length: > 0 } detour ? detour : null;

    /// <summary>Whom this node has tried, in words; null if any node is connected, or none has had time to answer.
    /// </summary>
    public string? Isolation => There.Count == 0 && Silent(ConnectingMax).Intersect(AllNodes).Any()
        ? "this node cannot reach "
            + string.Join(", ", Nodes.Take(NamedMax).Select(p => $"{p.Key} at {p.Value.Address}"))
            + (Nodes.Any(p => p.Value.SpeaksFrom is not null) ? "" : BootstrapHint)
        : null;

    /// <summary>From any thread.</summary>
    public IReadOnlyDictionary<NodeName, IActorRef> Links => _links;

    /// <summary>From any thread. Null: the node is not known.</summary>
    public IActorRef? LinkTo(NodeName node) => _links.GetValueOrDefault(node);

    /// <summary>Null: the node is not known, or cannot be reached.</summary>
    public IActorRef? LinkThatIsUp(NodeName node) => _peers.TryGetValue(node, out var peer) && peer.IsThere ? peer.Link : null;

    private IEnumerable<KeyValuePair<NodeName, Peer>> Nodes => _peers.Where(p => !p.Value.IsClient);

    public IEnumerable<NodeName> All => _peers.Keys;

    /// <summary>The same without clients.</summary>
    public IEnumerable<NodeName> AllNodes => Nodes.Select(node => node.Key);

    public int Count => _peers.Count;

    public bool Contains(NodeName node) => _peers.ContainsKey(node);

    public void Add(NodeName node, IActorRef link, string address, bool isClient = false)
    {
        _peers.Add(node, new Peer(link, address, clock.Now.Milliseconds) { IsClient = isClient });
        _links = _links.Add(node, link);
    }

    /// <returns>The link, which is the caller's to stop.</returns>
    public IActorRef Remove(NodeName node)
    {
        _peers.Remove(node, out var peer);
        _links = _links.Remove(node);
        return peer!.Link;
    }

    /// <summary>Nodes whose link is down and that were silent for longer.</summary>
    public IReadOnlyList<NodeName> Silent(TimeSpan longer) => [.. _peers.Where(p => !p.Value.IsThere && clock.Now.Milliseconds - p.Value.HeardAt > longer.TotalMilliseconds).Select(p => p.Key)];

    /// <summary>Tells the link to <paramref name="node"/>; a node that is not known is passed over.</summary>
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

    /// <param name="detour">As in <see cref="PeerSeen"/>.</param>
    public void Seen(PeerIdentity peer, string? detour = null)
    {
        if (_peers.TryGetValue(peer.Node, out var known))
        {
            known.HttpAddress = peer.HttpAddress;
            known.SpeaksFrom = peer.Address;
            known.IsThere = true;
            known.Detour = detour;
            known.HeardAt = clock.Now.Milliseconds;
        }
    }

    public void Lost(NodeName node)
    {
        if (_peers.TryGetValue(node, out var known))
        {
            known.IsThere = false;
        }
    }

    /// <summary>Name, remoting address and, once it has said hello, HTTP address of each.</summary>
    public IEnumerable<(NodeName Node, string Address, string? HttpAddress)> Addresses() =>
        Nodes.Select(p => (p.Key, p.Value.Address, p.Value.HttpAddress));

    private sealed class Peer(IActorRef link, string address, long madeAt)
    {
        public IActorRef Link => link;

        public string Address => address;

        public bool IsClient { get; init; }

        public string? HttpAddress { get; set; }

        /// <summary>Null: it has not said hello yet.</summary>
        public string? SpeaksFrom { get; set; }

        public bool IsThere { get; set; }

        public string? Detour { get; set; }

        public long HeardAt { get; set; } = madeAt;
    }
}
