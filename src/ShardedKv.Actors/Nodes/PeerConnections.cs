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
using ShardedKv.Engine.Bootstrap;
using ShardedKv.Engine.Histories;
using ShardedKv.Engine.Meta;
using ShardedKv.Engine.Nodes;

namespace ShardedKv.Actors.Nodes;

/// <summary>
/// Creates and closes a node's links: to the nodes in the settings and in the meta group's state, to nodes that ask to
/// join, and to clients.
/// </summary>
/// <remarks>
/// Only the actor that owns <paramref name="context"/> calls this class. A link to a peer is not created again until
/// the previous link's actor has terminated, and no link is created after <see cref="Leave"/>.
/// </remarks>
/// <param name="context">The context of the owning actor, whose children the links are.</param>
/// <param name="links">The transport of the links, or null if the nodes communicate through Akka.Remote.</param>
internal sealed class PeerConnections(
    IActorContext context, ShardedKvSettings settings, NodeClock clock, IActorRef region, PeerTable peers,
    ILinkTransport? links, ILoggingAdapter log)
{
    // The links that are stopping. Their actor names cannot be reused until they have terminated.
    private readonly Dictionary<IActorRef, NodeName> _ending = [];

    // The last unusable address of each node, so that it is logged only once.
    private readonly Dictionary<NodeName, string> _unusable = [];

    private readonly SparseLog _strangers = new(log);

    private readonly PeerAddresses _addresses =
        new(settings.BootstrapNodes.Select(node => KeyValuePair.Create(node.Name, node.Address)));

    private bool _isClosed;

    /// <summary>Null on a client node.</summary>
    public SharedReads? Reads { get; init; }

    public IActorRef? Failover { get; init; }

    /// <inheritdoc cref="PeerLinkOptions.History"/>
    public Func<HistoryView>? History { get; init; }

    /// <summary>Creates the link to a peer, unless its old link is still stopping or its address is unusable.</summary>
    /// <param name="address">The <c>host:port</c> of the peer's actor system.</param>
    /// <param name="linkAddress">As in <see cref="NodeRecord.LinkAddress"/>.</param>
    /// <param name="isClient">True if the peer is a client node, which accepts no connections.</param>
    public void Connect(
        PeerIdentity self, NodeName node, string address, HostedReplicas hosted, string linkAddress = "",
        bool isClient = false)
    {
        if (_isClosed || _ending.ContainsValue(node) || RemoteAddressOf(node, address) is not { } remote)
        {
            return;
        }

        var options = new PeerLinkOptions(
            self, node, PathAt(remote), (ulong)Random.Shared.NextInt64(1, long.MaxValue), region, settings.Peer,
            () => clock.Now.Milliseconds)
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
        var link = context.ActorOf(
            Props.Create(() => new PeerLink(options)).OnRequestThreads(), PeerLink.NameFor(node));
        peers.Add(node, link, address, isClient);
        region.Tell(new PeerLinks(peers.Links, peers.Network));
        link.Tell(hosted);
    }

    /// <summary>
    /// Reconciles the links with a state of the meta group. It links to every member, tells each link which incarnation
    /// to expect, and closes the links that <see cref="PeerRules.LinksToClose"/> selects. Call it with each new state,
    /// and periodically.
    /// </summary>
    public void Reconcile(MetaState meta, PeerIdentity self, HostedReplicas hosted, bool isDrained)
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

        foreach (var node in PeerRules.LinksToClose(meta, peers.All, peers.Silent(settings.Peer.SilenceMax), isDrained))
        {
            log.Info("Closing the link to {0}, which is not a member of the cluster and has stopped responding", node);
            _addresses.Forget(node);
            End(node);
        }
    }

    /// <summary>
    /// Tells the search whether peers are missing, or redirects a link to the address at which its peer was found.
    /// </summary>
    public void Handle(SearchMessage message, PeerIdentity self)
    {
        var present = peers.ReachableAddresses
            .Select(row => (Node: new NodeName(row.Node), row.Address))
            .Where(peer => _addresses.Accepts(peer.Node, peer.Address))
            .ToList();
        present.ForEach(peer => _addresses.RecordConnected(peer.Node, peer.Address));
        var missing = peers.Addresses().Select(peer => peer.Node).Except(present.Select(peer => peer.Node)).ToList();
        switch (message)
        {
            case SearchMessage.WhoIsMissing:
                var isMissing = missing.Count > 0 || self.Cluster is null || (self.IsClient && present.Count == 0);
                string[] addresses = [self.Address, .. present.Select(peer => peer.Address)];
                context.Sender.Tell(new Presence(isMissing && !_isClosed, addresses)
                {
                    Peers = [.. present.Select(peer => new FirstNode(peer.Node, default, peer.Address))],
                    HasCluster = self.Cluster is not null,
                    Cluster = self.Cluster,
                    History = History?.Invoke().Own,
                });
                break;
            case SearchMessage.Found found when missing.Contains(found.Node):
                if (RemoteAddressOf(found.Node, found.Address) is { } remote)
                {
                    _addresses.Discover(found.Node, found.Address, found.Listed);
                    var place = new PeerLocated(PathAt(remote), Reconnecting(remote)) { Address = found.Address };
                    peers.Tell(found.Node, place);
                }

                break;
        }
    }

    /// <summary>Links to those of the nodes that are not known yet.</summary>
    public void Handle(NodesFound found, PeerIdentity self, HostedReplicas hosted)
    {
        foreach (var node in found.Nodes)
        {
            ConnectIfNew(new PeerIdentity(node.Name, node.Incarnation, null, node.Address, ""), self, hosted);
        }
    }

    /// <summary>Ends a link whose actor has failed, so that <see cref="Reconcile"/> makes a new one.</summary>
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

    /// <summary>Call when a child actor has terminated. An actor that is not a link is ignored.</summary>
    public void Ended(IActorRef actor) => _ending.Remove(actor);

    /// <summary>
    /// Handles a hello from a node that asks to join, or from a client that knows only this node's address. A client
    /// gets a hello in reply once this node has a cluster.
    /// </summary>
    public void HandleHello(PeerWire.Hello stranger, PeerIdentity self, HostedReplicas hosted)
    {
        ConnectIfAllowed(stranger.Identity, self, hosted);
        if (stranger.Identity.IsClient && self.Cluster is not null)
        {
            context.Sender.Tell(new PeerWire.Hello(self, 0, 0) { History = History?.Invoke().Own });
        }
    }

    /// <summary>Links to a peer that has sent a hello, unless <see cref="PeerRules.MayLinkTo"/> rules it out.</summary>
    public void ConnectIfAllowed(PeerIdentity stranger, PeerIdentity self, HostedReplicas hosted)
    {
        if (PeerRules.MayLinkTo(self.Cluster, self.IsClient, stranger.Cluster))
        {
            ConnectIfNew(stranger, self, hosted);
        }
    }

    /// <summary>
    /// Links to a node or client, unless it has a link already, its name or address is invalid, or the limit of peers
    /// is reached.
    /// </summary>
    public void ConnectIfNew(PeerIdentity stranger, PeerIdentity self, HostedReplicas hosted)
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

    /// <summary>Passes an incoming connection to its peer's link, or closes it if there is no such link.</summary>
    /// <param name="isOpen">False if this node creates no links for new peers.</param>
    public void AcceptConnection(HelloReceived speaks, PeerIdentity self, HostedReplicas hosted, bool isOpen)
    {
        if (isOpen)
        {
            ConnectIfAllowed(speaks.Hello.Identity, self, hosted);
        }

        // A hello with link ID 0 is a one-off call from SecondClusterGuard, and nothing follows it on the connection.
        if (!_isClosed && speaks.Hello.Link != 0 && peers.LinkTo(speaks.Hello.Identity.Node) is { } link)
        {
            link.Tell(speaks);
        }
        else
        {
            speaks.Connection.Dispose();
        }
    }

    /// <summary>Logs why a connection was closed before any link took it over.</summary>
    public void Handle(PeerConnectionClosed over)
    {
        if (over.Reason is { } reason)
        {
            _strangers.Warning($"A connection from {over.Connection.Peer} to this node's links was closed: {reason}");
        }
    }

    /// <summary>Closes all links after they have handled their queued messages, and prevents new links.</summary>
    public void Leave()
    {
        _isClosed = true;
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

    /// <summary>
    /// Builds a peer's Akka.Remote address. All nodes use the same protocol as this one: akka.tcp, akka.ssl.tcp, or a
    /// variant with transport adapters.
    /// </summary>
    /// <returns>Null if Akka.Remote cannot use the address. The address comes from another node, so it must not crash
    /// this one.</returns>
    private Address? RemoteAddressOf(NodeName node, string address)
    {
        try
        {
            var colon = address.LastIndexOf(':');
            var provider = ((ExtendedActorSystem)context.System).Provider;
            var remote = new Address(
                provider.DefaultAddress.Protocol, context.System.Name, address[..colon],
                int.Parse(address.AsSpan(colon + 1)));
            provider.RootGuardianAt(remote);
            return ActorPath.TryParse(PathAt(remote), out _)
                ? remote
                : throw new FormatException("this is not a valid host and port");
        }
        catch (Exception refused)
            when (refused is ArgumentException or FormatException or OverflowException or RemoteTransportException)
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
