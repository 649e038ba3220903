using Akka.Actor;
using Akka.Event;
using Akka.Remote;
using ShardedKv.Actors.AkkaAdapter;
using ShardedKv.Actors.Links;
using ShardedKv.Actors.Messages;
using ShardedKv.Actors.Peers;
using ShardedKv.Actors.Regions;
using ShardedKv.Actors.Settings;
using ShardedKv.Actors.Threads;
using ShardedKv.Actors.Time;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Meta;
using ShardedKv.Engine.Bootstrap;
using ShardedKv.Engine.Histories;
using ShardedKv.Engine.Nodes;

namespace ShardedKv.Actors.Nodes;

/// <summary>Makes the links to other nodes: to those that settings and g0 name, and to a node that asks to join.</summary>
/// <param name="context">The node actor's: links are its children.</param>
/// <param name="links">Null: the nodes speak through Akka.Remote.</param>
internal sealed class PeerConnections(
    IActorContext context, ShardedKvSettings settings, NodeClock clock, IActorRef region, PeerTable peers, ILinkTransport? links, ILoggingAdapter log)
{
    // Their names are taken until their actors have ended.
    private readonly Dictionary<IActorRef, NodeName> _ending = [];

    // The last unusable address of each node, so that it is named once.
    private readonly Dictionary<NodeName, string> _unusable = [];

    private readonly SparseLog _strangers = new(log);

    private readonly PeerAddresses _addresses =
        new(settings.BootstrapNodes.Select(node => KeyValuePair.Create(node.Name, node.Address)));

    private bool _isOver;

    /// <summary>Null on a client node.</summary>
    public SharedReads? Reads { get; init; }

    public IActorRef? Failover { get; init; }

    /// <inheritdoc cref="PeerLinkOptions.History"/>
    public Func<HistoryView>? History { get; init; }

    /// <param name="address">Of the node's actor system.</param>
    /// <param name="linkAddress">As in <see cref="NodeRecord.LinkAddress"/>.</param>
    /// <param name="isClient">It takes no links.</param>
    public void Connect(PeerIdentity self, NodeName node, string address, HostedReplicas hosted, string linkAddress = "", bool isClient = false)
    {
        if (_isOver || _ending.ContainsValue(node) || Remote(node, address) is not { } remote)
        {
            return;
        }

        var options = new PeerLinkOptions(
            self, node, PathAt(remote), (ulong)Random.Shared.NextInt64(1, long.MaxValue), region, settings.Peer, () => clock.Now.Milliseconds)
        {
            Links = links,
            LinkAddress = isClient || linkAddress.Length > 0 ? linkAddress : links?.AddressOf(address) ?? "",
            IsClient = isClient,
            Replies = settings.Memory.Replies,
            Network = peers.Network,
            LinkTo = peers.LinkTo,
            Reads = Reads,
            Failover = Failover,
            History = History,
            Reconnect = Reconnecting(remote),
        };
        var link = context.ActorOf(Props.Create(() => new PeerLink(options)).OnRequestThreads(), PeerLink.NameFor(node));
        peers.Add(node, link, address, isClient);
        region.Tell(new PeerLinks(peers.Links, peers.Network));
        link.Tell(hosted);
    }

    /// <summary>Links to the nodes that g0 knows, each held to the incarnation that it knows, and ends those that are <see cref="PeerRules.Over"/>. With each new state, and now and
    /// then.</summary>
    public void Follow(MetaState meta, PeerIdentity self, HostedReplicas hosted, bool isDrained)
    {
        var voting = meta.VotingNodes.Count;
        peers.Network.Change(map => map.WithReadOnly(meta.Nodes.Keys.Where(meta.IsReadOnly)));
        foreach (var node in meta.Nodes.Values.Where(n => n.Name != settings.Node))
        {
            if (!peers.Contains(node.Name))
            {
                Connect(self, node.Name, node.Address, hosted, node.LinkAddress);
            }

            _addresses.Register(node.Name, node.Address);
            var named = _addresses.Named(node.Name);
            peers.Tell(node.Name, new ExpectPeer(KnownPeer.Of(node, named, voting))
            {
                LinkAddress = node.LinkAddress,
                Address = node.Address,
            });
        }

        foreach (var node in PeerRules.Over(meta, peers.All, peers.Silent(settings.Peer.SilenceMax), isDrained))
        {
            log.Info("Closing the link to {0}, which is not a member of the cluster and has stopped responding", node);
            _addresses.Forget(node);
            End(node);
        }
    }

    public void Take(SearchMessage message, PeerIdentity self)
    {
        var present = peers.Heard
            .Select(row => (Node: new NodeName(row.Node), row.Address))
            .Where(peer => _addresses.Accepts(peer.Node, peer.Address))
            .ToList();
        present.ForEach(peer => _addresses.Hear(peer.Node, peer.Address));
        var missing = peers.Addresses().Select(peer => peer.Node).Except(present.Select(peer => peer.Node)).ToList();
        switch (message)
        {
            case SearchMessage.WhoIsMissing:
                var isMissing = missing.Count > 0 || self.Cluster is null || (self.IsClient && present.Count == 0);
                string[] addresses = [self.Address, .. present.Select(peer => peer.Address)];
                context.Sender.Tell(new Presence(isMissing && !_isOver, addresses)
                {
                    Peers = [.. present.Select(peer => new FirstNode(peer.Node, default, peer.Address))],
                    HasCluster = self.Cluster is not null,
                    Cluster = self.Cluster,
                    History = History?.Invoke().Own,
                });
                break;
            case SearchMessage.Found found when missing.Contains(found.Node):
                if (Remote(found.Node, found.Address) is { } remote)
                {
                    _addresses.Discover(found.Node, found.Address, found.Listed);
                    var place = new PeerIsAt(PathAt(remote), Reconnecting(remote)) { Address = found.Address };
                    peers.Tell(found.Node, place);
                }

                break;
        }
    }

    /// <summary>Links to those of the nodes that are not known yet.</summary>
    public void Take(NodesFound found, PeerIdentity self, HostedReplicas hosted)
    {
        foreach (var node in found.Nodes)
        {
            Meet(new PeerIdentity(node.Name, node.Incarnation, null, node.Address, ""), self, hosted);
        }
    }

    /// <summary>Ends a link whose actor has failed, so that <see cref="Follow"/> makes a new one.</summary>
    /// <returns>The link's peer; null if the actor is no link.</returns>
    public NodeName? Failed(IActorRef link)
    {
        foreach (var (node, known) in peers.Links)
        {
            if (known.Equals(link))
            {
                End(node);
                return node;
            }
        }

        return null;
    }

    /// <summary>Passes over an actor that is no link.</summary>
    public void Ended(IActorRef actor) => _ending.Remove(actor);

    /// <summary>A node asks to join, or a client that knows nothing but this address.</summary>
    public void Answer(PeerWire.Hello stranger, PeerIdentity self, HostedReplicas hosted)
    {
        Introduce(stranger.Identity, self, hosted);
        if (stranger.Identity.IsClient && self.Cluster is not null)
        {
            context.Sender.Tell(new PeerWire.Hello(self, 0, 0) { History = History?.Invoke().Own });
        }
    }

    /// <summary>Somebody has said who it is. Who is of another cluster, or says nothing usable of itself, is passed over.</summary>
    public void Introduce(PeerIdentity stranger, PeerIdentity self, HostedReplicas hosted)
    {
        if (PeerRules.Concerns(self.Cluster, self.IsClient, stranger.Cluster))
        {
            Meet(stranger, self, hosted);
        }
    }

    /// <summary>Links to a node or client, unless it is known already or says nothing usable of itself.</summary>
    public void Meet(PeerIdentity stranger, PeerIdentity self, HostedReplicas hosted)
    {
        if (peers.Contains(stranger.Node))
        {
            return;
        }

        BootstrapNode node;
        try
        {
            node = BootstrapNode.Parse("a hello", $"{stranger.Node}@{stranger.Address}");
        }
        catch (SettingsException broken)
        {
            log.Warning("Rejected a node's handshake: {0}", broken.Message);
            return;
        }

        if (PeerRules.Refusal(settings.Node, node.Name, peers.Count) is { } refusal)
        {
            log.Warning("Rejected node {0} at {1}: {2}", node.Name, node.Address, refusal);
            return;
        }

        Connect(self, node.Name, node.Address, hosted, stranger.LinkAddress, stranger.IsClient);
    }

    /// <summary>A connection that another node made: its link takes it.</summary>
    /// <param name="isOpen">False: this node speaks with nobody new.</param>
    public void Greet(ConnectionSpeaks speaks, PeerIdentity self, HostedReplicas hosted, bool isOpen)
    {
        if (isOpen)
        {
            Introduce(speaks.Hello.Identity, self, hosted);
        }

        // A call without a link (FoundingWork) has said all that it has to say.
        if (!_isOver && speaks.Hello.Link != 0 && peers.LinkTo(speaks.Hello.Identity.Node) is { } link)
        {
            link.Tell(speaks);
        }
        else
        {
            speaks.Connection.Dispose();
        }
    }

    /// <summary>A connection has ended that no link had taken.</summary>
    public void Take(ConnectionOver over)
    {
        if (over.Reason is { } reason)
        {
            _strangers.Warning($"A connection from {over.Connection.Peer} to this node's links was closed: {reason}");
        }
    }

    /// <summary>Ends all links, after everything that they were told has gone, and makes no other.</summary>
    public void Leave()
    {
        _isOver = true;
        peers.TellAll(PoisonPill.Instance);
    }

    /// <summary>Ends all links at once.</summary>
    public void EndAll() => peers.All.ToList().ForEach(End);

    private void End(NodeName node)
    {
        var link = peers.Remove(node);
        _ending.Add(link, node);
        context.Watch(link);
        context.Stop(link);
        region.Tell(new PeerLinks(peers.Links, peers.Network));
    }

    private Action Reconnecting(Address remote)
    {
        var system = (ExtendedActorSystem)context.System;
        return () => RemoteSystems.Disconnect(system, remote);
    }

    private static string PathAt(Address node) => $"{node}/system/{NodeActor.ActorName}";

    /// <summary>All nodes speak the same protocol: akka.tcp, akka.ssl.tcp, or what adapters of the transport make of it.</summary>
    /// <returns>Null when remoting cannot speak to such an address. It comes from another node, and must not end this one.</returns>
    private Address? Remote(NodeName node, string address)
    {
        try
        {
            var colon = address.LastIndexOf(':');
            var provider = ((ExtendedActorSystem)context.System).Provider;
            var remote = new Address(provider.DefaultAddress.Protocol, context.System.Name, address[..colon], int.Parse(address.AsSpan(colon + 1)));
            provider.RootGuardianAt(remote);
            return ActorPath.TryParse(PathAt(remote), out _)
                ? remote
                : throw new FormatException("this is not a valid host and port");
        }
        catch (Exception refused) when (refused is ArgumentException or FormatException or OverflowException or RemoteTransportException)
        {
            if (!_unusable.TryGetValue(node, out var known) || known != address)
            {
                _unusable[node] = address;
                log.Error(
                    "Node {0} cannot be reached at '{1}': {2}. "
                    + $"Correct {ClassicTransport.Section} on that node and restart it",
                    node, address, refused.Message);
            }

            return null;
        }
    }
}
