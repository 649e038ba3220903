using System.Collections.Immutable;
using Akka.Actor;
using Akka.Event;
using ShardedKv.Actors.AkkaAdapter;
using ShardedKv.Actors.Certificates;
using ShardedKv.Actors.Links;
using ShardedKv.Actors.Messages;
using ShardedKv.Actors.Metrics;
using ShardedKv.Actors.Nodes;
using ShardedKv.Actors.Peers;
using ShardedKv.Actors.Placements;
using ShardedKv.Actors.Regions;
using ShardedKv.Actors.Security;
using ShardedKv.Actors.Settings;
using ShardedKv.Actors.Status;
using ShardedKv.Actors.Stores;
using ShardedKv.Actors.Time;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Wire;
using ShardedKv.Engine.Controller;
using ShardedKv.Engine.Meta;
using ShardedKv.Engine.Nodes;
using ShardedKv.Raft;

namespace ShardedKv.Actors.Clients;

/// <summary>Parent of a client's links to the store's nodes. It stands where a node's actor does, so that both ends are the same; it has itself registered nowhere, and follows g0's state as
/// nodes without a replica of g0 do.</summary>
/// <remarks>Rejected: requests by Akka.Remote to one node, whose frames end at 128 kB.</remarks>
internal sealed class ClientActor : UntypedActor, IWithTimers
{
    public const string Stopped = "this client of the store has stopped";

    // In a text.
    private const int NamedMax = 10;

    private static readonly TimeSpan LookInterval = TimeSpan.FromSeconds(1);
    private static readonly HostedReplicas _none = new(ImmutableSortedDictionary<GroupId, HostedReplicaRef>.Empty);

    private readonly ShardedKvSettings _settings;
    private readonly IReadOnlyList<Address> _unnamed;
    private readonly IActorRef _region;
    private readonly SharedFence _fence;
    private readonly CertificateFiles? _certificates;
    private readonly RequestInstruments _requests;
    private readonly PeerTable _peers;
    private readonly NodeCalls _calls;
    private readonly KnownAccess _known;
    private readonly PeerConnections _connections;
    private readonly PlacementFeed _placements;
    private readonly NodeClock _clock;
    private readonly NetworkHealth _network = new();
    private readonly MetaNodeRotation _turns = new();
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private SparseLog? _refusals;
    private PeerIdentity _self;
    private MetaState? _meta;
    private string? _refusal;

    /// <param name="unnamed">Nodes that are known by their actor systems' addresses only, beside those that the settings name.</param>
    public ClientActor(
        ShardedKvSettings settings, IReadOnlyList<Address> unnamed, ILinkTransport links, RegionPartitions regions,
        NodeClock clock, SharedFence fence, SharedPlacement placement, RequestInstruments requests, NodeCalls calls,
        KnownAccess known)
    {
        (_calls, _known) = (calls, known);
        _requests = requests;
        _clock = clock;
        _unnamed = unnamed;
        _settings = settings;
        var region = _region = regions.First;
        _fence = fence;
        _certificates = links.Certificates;
        _peers = new PeerTable(clock, settings.Node);
        calls.SendThrough(_peers);
        _connections = new PeerConnections(Context, settings, clock, region, _peers, links, _log)
        {
            Failover = regions.Failover,
        };
        _placements = new PlacementFeed((ExtendedActorSystem)Context.System, placement, region, clock);
        _self = NodeIdentity.OfClient(settings, Context.System, links);
    }

    public ITimerScheduler Timers { get; set; } = null!;

    protected override void PreStart()
    {
        // Nothing is dialled before this: the search for nodes first asks this actor who is missing.
        RemotingGuard.Install((ExtendedActorSystem)Context.System);
        foreach (var node in _settings.BootstrapNodes)
        {
            _connections.Connect(_self, node.Name, node.Address, _none);
        }

        Context.System.EventStream.Subscribe(Self, typeof(RegionRestarted));
        Timers.StartPeriodicTimer(nameof(LookAround), LookAround.Instance, TimeSpan.Zero, LookInterval);
    }

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case PeerSeen seen:
                See(seen);
                break;
            case PeerRefused { Hello: { Identity: var node, History: not { IsStopped: true } } }
                when _self.Cluster is { } own && node.Cluster != own:
                (_refusals ??= new(_log)).Warning(
                    $"Node {node.Node} belongs to cluster {node.Cluster}, but this client belongs to cluster {own}; "
                    + "its messages are ignored");
                break;
            case PeerRefused:
                break;
            case NodesFound found:
                _connections.Handle(found, _self, _none);
                break;
            case SearchMessage search:
                _connections.Handle(search, _self);
                break;
            case PeerLost lost:
                _peers.Lost(lost.Node);
                break;
            case PeerMessage { Kind: PeerMessageKind.MetaState } peerMessage:
                Read(peerMessage);
                break;
            case PeerMessage { Kind: PeerMessageKind.CallAnswer } answer:
                _calls.Receive(answer);
                break;
            case PeerWire.Hello node:
                _connections.ConnectIfAllowed(node.Identity, _self, _none);
                break;
            case PeerMessage or NameTaken:
                // Nodes write to everybody whom they hear; the rest is for nodes.
                break;
            case LookAround:
                Greet();
                Ask();
                Update();
                ReportLoad();
                break;
            case RegionRestarted:
                _region.Tell(new PeerLinks(_peers.Links, _peers.Network));
                if (_meta is not null)
                {
                    _region.Tell(_meta);
                }

                break;
            case HealthQuery:
                Sender.Tell(Health().WithFence(_fence.Current).WarningOf(_certificates));
                break;
            case Terminated terminated:
                _connections.Ended(terminated.ActorRef);
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    private void Greet()
    {
        if (_peers.Reachable.Count == 0)
        {
            foreach (var node in _unnamed)
            {
                Context.ActorSelection($"{node}/system/{NodeActor.ActorName}").Tell(new PeerWire.Hello(_self, 0, 0));
            }
        }
    }

    private void See(PeerSeen seen)
    {
        _peers.Seen(seen.Peer, seen.FallbackReason);
        _placements.Hear(seen.Leads);
        if (_meta is null)
        {
            Ask();
        }
    }

    private void Ask()
    {
        if (_turns.Next(_meta, _peers.Reachable) is { } node)
        {
            _peers.Tell(node, new PeerMessage(node, PeerMessageKind.MetaQuery, MetaFollower.Question(_meta)));
        }
    }

    private void Read(PeerMessage peerMessage)
    {
        try
        {
            var meta = MetaStateCodec.Decode(peerMessage.Body);
            if (meta.IsBelowOldestLevel)
            {
                _refusal = UpgradeGate.RefusalAt(meta.FeatureLevel, [peerMessage.Peer]);
            }
            else if (_meta is null || (meta.Cluster == _meta.Cluster && meta.Version > _meta.Version))
            {
                Take(meta);
            }
        }
        catch (Exception broken) when (broken is CoreFormatException or ArgumentException)
        {
            _log.Warning("Cannot read the cluster state sent by node {0}: {1}", peerMessage.Peer, broken.Message);
        }
    }

    private void Take(MetaState meta)
    {
        if (_meta is null)
        {
            // From now on nodes of another cluster are not heard.
            _self = _self with { Cluster = meta.Cluster };
            _peers.TellAll(new IdentityIs(_self));
            StoreComparison.Get(Context.System).StoreIs(meta.Cluster);
        }

        _meta = meta;
        Update();
        _region.Tell(meta);
        _placements.Take(meta);
        _known.Update(meta);
    }

    private void Update()
    {
        if (_meta is not null)
        {
            _connections.Reconcile(_meta, _self, _none, isDrained: false);
            _network.Update(_meta, _peers.Network.Now, _clock.Now);
        }
    }

    /// <summary>Always to the same node while that is there, so that no request is counted twice.</summary>
    private void ReportLoad()
    {
        if (_meta is not null && _requests.Load() is { Requests: > 0 } load
            && _peers.Reachable.Where(_meta.VotingNodes.ContainsKey).Order().ToList() is [var node, ..])
        {
            var report = new ClientLoad(load, _requests.BusiestKeys(KeyRange.All, ClientLoad.KeysMax));
            _peers.Tell(node, new PeerMessage(node, PeerMessageKind.ClientLoad, report.Encode()));
        }
    }

    private NodeHealth Health()
    {
        if (!_peers.All.Any() && _unnamed.Count == 0)
        {
            return new NodeHealth.NotServing(
                "looking for the store's nodes: no node that belongs to a cluster has answered yet");
        }

        if (_peers.Reachable.Count == 0)
        {
            var nodes = _peers.All.Select(node => node.Value)
                .Concat(_unnamed.Select(node => $"{node.Host}:{node.Port}"))
                .Take(NamedMax);
            return new NodeHealth.NotServing(
                $"none of the store's nodes answers ({string.Join(", ", nodes)}): check that their ports are reachable "
                + $"from here and that their actor systems are also named {Context.System.Name}");
        }

        if (_meta?.Origin.Obstacle is { } restore)
        {
            return new NodeHealth.NotServing(restore);
        }

        return _meta is null || _meta.Configurations.IsEmpty
            ? new NodeHealth.NotServing(_refusal ?? "waiting for the store's nodes to form their cluster")
            : _network.AddTo(new NodeHealth.Serving(), _peers.Reachable);
    }

    /// <summary>The client to itself, by a timer: look for nodes that cannot be heard.</summary>
    private sealed class LookAround
    {
        public static readonly LookAround Instance = new();
    }
}
