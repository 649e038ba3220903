using ShardedKv.Core.Configurations;
using ShardedKv.Engine.Bootstrap;
using ShardedKv.Engine.Histories;
using ShardedKv.Engine.Drivers;
using ShardedKv.Engine.Meta;
using ShardedKv.Engine.Nodes;
using ShardedKv.Simulation.Links;
using ShardedKv.Simulation.Network;
using ShardedKv.Simulation.Nodes;

namespace ShardedKv.Simulation.Cluster;

/// <summary>
/// The links of one process. As in the product, it only talks to the bootstrap nodes, to the nodes that the meta group
/// names, and to newcomers that <see cref="PeerRules"/> lets in. A link is up while hellos arrive.
/// </summary>
internal sealed class NodeLinks(World world, SimulatedNode node, Func<HistoryView> history)
{
    public static readonly TimeSpan HelloInterval = TimeSpan.FromMilliseconds(500);

    public static readonly TimeSpan SilenceMax = 3 * HelloInterval;

    private readonly SortedDictionary<NodeName, Link> _links = [];
    private ClusterId? _cluster = node.Directory.Bootstrap?.Cluster;

    /// <summary>The nodes whose link is up.</summary>
    public IReadOnlyList<NodeName> There => Where(link => link is { IsUp: true, IsClient: false });

    /// <summary>The client nodes whose link is up.</summary>
    public IReadOnlyList<NodeName> Clients => Where(link => link is { IsUp: true, IsClient: true });

    /// <summary>The nodes that are about to stop, which may include this one.</summary>
    public IReadOnlySet<NodeName> Stopping =>
        Where(link => link is { IsUp: true, IsStopping: true }).Concat(node.IsStopping ? [node.Name] : []).ToHashSet();

    /// <summary>What this node says of itself in its hellos.</summary>
    public LastPointStep OwnStep { get; set; }

    /// <summary>What the reachable nodes have said of the last restore point.</summary>
    public IReadOnlyDictionary<NodeName, LastPointStep> LastPoint =>
        Where(link => link is { IsUp: true, LastPoint: not LastPointStep.None })
            .ToDictionary(peer => peer, peer => _links[peer].LastPoint);

    public IReadOnlyCollection<NodeName> All => _links.Keys;

    public IReadOnlyList<NodeName> AllNodes => Where(link => !link.IsClient);

    public bool Has(NodeName peer) => _links.ContainsKey(peer);

    /// <summary>Whether the replicas of this incarnation of the peer are heard.</summary>
    public bool Trusts(NodeName peer, DirectoryId incarnation) =>
        _links.TryGetValue(peer, out var link) && (link.Expected ?? incarnation) == incarnation
        && link.Contact == Contact.Full;

    /// <summary>Whether what the peer says as a node is heard.</summary>
    public bool Hears(NodeName peer) => _links.TryGetValue(peer, out var link) && link.Contact != Contact.None;

    public void Connect(NodeName peer, DirectoryId? expected = null)
    {
        if (peer == node.Name)
        {
            return;
        }

        if (_links.TryAdd(peer, new Link { HeardAt = world.Time.Now }))
        {
            Greet(peer);
        }

        _links[peer].Expected = expected ?? _links[peer].Expected;
    }

    public void Enter(BootstrapRecord record)
    {
        _cluster = record.Cluster;
        foreach (var member in record.Members.Where(member => Has(member.Name)))
        {
            _links[member.Name].Expected = member.Incarnation;
        }

        GreetAll();
    }

    public void Update(MetaState meta, bool isDrained)
    {
        foreach (var peer in meta.Nodes.Values)
        {
            Connect(peer.Name, peer.Incarnation);
        }

        foreach (var peer in PeerRules.LinksToClose(meta, All, Where(link => !link.IsUp && IsSilent(link)), isDrained))
        {
            _links.Remove(peer);
        }
    }

    /// <param name="isOpen">False if this node accepts no new links.</param>
    /// <returns>False if the hello is ignored.</returns>
    public bool Hear(NodePacket.Hello hello, bool isOpen)
    {
        var (peer, cluster) = (hello.Identity.Node, hello.Identity.Cluster);
        var contact = history().ContactWith(peer.Name, peer.Incarnation, cluster, hello.History);
        if (_links.TryGetValue(hello.From, out var link))
        {
            link.Contact = contact;
        }

        if (contact == Contact.None)
        {
            if (hello.History is { IsAnswer: false })
            {
                world.Cluster!.Send(hello.From, HelloTo(hello.From, isAnswer: true));
            }

            return false;
        }

        if (hello.History is { IsAnswer: true })
        {
            return false;
        }

        if (link is null)
        {
            if (!isOpen || !PeerRules.MayLinkTo(_cluster, isClient: false, hello.Identity.Cluster))
            {
                return false;
            }

            _links.Add(hello.From, link = new Link { IsClient = hello.IsClient, Contact = contact });
        }

        if (hello.SentAt < link.StoppedAt)
        {
            return false;
        }

        (link.IsStopping, link.StoppedAt) = (hello.IsStopping, hello.IsStopping ? hello.SentAt : link.StoppedAt);
        if (hello.SentAt >= link.LastPointAt)
        {
            (link.LastPoint, link.LastPointAt) = (hello.LastPoint, hello.SentAt);
        }

        if (!link.IsUp)
        {
            Greet(hello.From);
        }

        (link.IsUp, link.HeardAt) = (true, world.Time.Now);
        return true;
    }

    /// <summary>Ends the link at once, without the time of silence.</summary>
    public void Hear(NodePacket.Goodbye goodbye)
    {
        var link = _links[goodbye.From];
        (link.IsUp, link.StoppedAt) = (false, goodbye.SentAt + TimeSpan.FromTicks(1));
    }

    /// <summary>Called once in each <see cref="HelloInterval"/>.</summary>
    /// <returns>The peers whose link has just gone down.</returns>
    public IReadOnlyList<NodeName> Tick()
    {
        GreetAll();
        var lost = Where(link => link.IsUp && IsSilent(link));
        foreach (var peer in lost)
        {
            _links[peer].IsUp = false;
        }

        return lost;
    }

    /// <summary>Drops the packet if there is no link to the peer.</summary>
    public void Send(NodeName peer, NodePacket packet)
    {
        if (Has(peer))
        {
            world.Cluster!.Send(peer, packet);
        }
    }

    public void GreetAll()
    {
        foreach (var peer in All)
        {
            Greet(peer);
        }
    }

    private void Greet(NodeName peer) => Send(peer, HelloTo(peer, isAnswer: false));

    private NodePacket.Hello HelloTo(NodeName peer, bool isAnswer) =>
        new(new NodeHello(node.Identity, _cluster), IsClient: false)
        {
            IsStopping = node.IsStopping,
            LastPoint = OwnStep,
            SentAt = world.Time.Now,
            History = _cluster is not null && history().ReportTo(peer) is { } own
                ? own with { IsAnswer = isAnswer }
                : null,
        };

    private bool IsSilent(Link link) =>
        world.Time.Now - link.HeardAt > (world.Links is null ? SilenceMax : SimulatedLink.SilenceMax);

    private NodeName[] Where(Func<Link, bool> condition) =>
        [.. _links.Where(link => condition(link.Value)).Select(link => link.Key)];

    private sealed class Link
    {
        public bool IsClient { get; init; }

        public bool IsUp { get; set; }

        public Contact Contact { get; set; } = Contact.Full;

        public TimeSpan HeardAt { get; set; }

        public bool IsStopping { get; set; }

        /// <summary>When the peer last said that it stops. Hellos that it sent before are ignored.</summary>
        public TimeSpan StoppedAt { get; set; }

        public LastPointStep LastPoint { get; set; }

        public TimeSpan LastPointAt { get; set; }

        /// <summary>The incarnation that the cluster knows; null: it does not know the peer.</summary>
        public DirectoryId? Expected { get; set; }
    }
}
