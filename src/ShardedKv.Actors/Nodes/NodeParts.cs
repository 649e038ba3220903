using Akka.Actor;
using Akka.Event;
using ShardedKv.Actors.Controller;
using ShardedKv.Actors.Links;
using ShardedKv.Actors.Messages;
using ShardedKv.Actors.Peers;
using ShardedKv.Actors.Placements;
using ShardedKv.Actors.Recoveries;
using ShardedKv.Actors.Settings;
using ShardedKv.Actors.Status;
using ShardedKv.Actors.Stores;
using ShardedKv.Actors.Threads;
using ShardedKv.Core.Bootstrap;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Failures;
using ShardedKv.Core.Meta;
using ShardedKv.Engine.Bootstrap;
using ShardedKv.Engine.Controller;
using ShardedKv.Engine.Histories;
using ShardedKv.Engine.Nodes;
using ShardedKv.Storage.Directories;

namespace ShardedKv.Actors.Nodes;

/// <summary>The shell around a node's <see cref="Core"/>: it creates the node's parts, and gives them and the core
/// their inputs. Its only caller is the node actor.</summary>
internal sealed class NodeParts : IDisposable
{
    // Of other nodes, that are there: one that takes longer has nothing to offer to a client.
    private static readonly TimeSpan StatusWait = TimeSpan.FromSeconds(1);

    private readonly NodeSpec _spec;
    private readonly ILoggingAdapter _log;
    private readonly PlacementFeed _placements;
    private readonly OwnLeaders _leaders;
    private readonly ClusterLog _clusterLog;
    private readonly IdlePace _pace = new();
    private readonly NodeReporter _reporter;
    private readonly NodeWork _work;
    private Task<bool>? _lastPoint;

    public NodeParts(IActorContext context, ITimerScheduler timers, NodeSpec spec)
    {
        (_spec, _log) = (spec, context.GetLogger());
        var (settings, directory, clock, region) = (spec.Settings, spec.Directory, spec.Clock, spec.Region);
        Self = NodeIdentity.Of(settings, directory, context.System, spec.Door?.Links);
        var record = Self.Record();
        Peers = new PeerTable(clock, settings.Node);
        spec.Calls.SendThrough(Peers);
        var entry = new ClusterEntry(
            record, [.. settings.BootstrapNodes.Select(n => n.Name)], directory.Bootstrap,
            ClusterAges.NewId(Guid.NewGuid(), clock.Wall), directory.Path,
            listens: spec.Door?.Links is TcpLinks,
            new HistoryStart(HistoryFile.Read(directory.Path), directory.ReplicaRecords.Count > 0),
            Self.RestoresOnStart);
        Histories = new HistoryWork(spec, this, context.System, _log);
        var isListed = DecidedSettings.GatheringOf(context.System) is null && settings.Dns is null;
        Founding = new FoundingWork(spec, this, timers, isListed);
        Connections = new PeerConnections(context, settings, clock, region, Peers, spec.Door?.Links, _log)
        {
            Reads = spec.Regions.Shared,
            Failover = spec.Regions.Failover,
            History = () => Histories.View,
        };
        _placements = new PlacementFeed((ExtendedActorSystem)context.System, spec.Placement, region, clock);
        _leaders = new OwnLeaders(settings.Node, Peers, _placements);
        Cluster = new ClusterWork(
            record, settings, directory, Peers, _log, group => Replicas!.Replicas.Find(group)?.Actor);
        Status = new StatusCollector(settings.Node, Peers, timers, _log);
        Standby = new Standby(record, directory.Path, clock, DiskThreads.Of(context.System), _log);
        Replicas = new ReplicaHost(
            context, settings, directory, clock, region, Peers, timers, _log, spec.Meter, spec.Condition,
            Standby.Record);
        Core = new(record, entry, Cluster.Node, Replicas.Hosting, Status.Network, new NodeSurroundings(spec, this));
        _reporter = new NodeReporter(spec);
        _work = new NodeWork(spec, this, timers, _placements, _leaders, _pace, _log);
        _clusterLog = new ClusterLog(spec, Peers, Status.Lags, _log);
        Stop = new NodeStop(Replicas, timers, Peers.Network);
    }

    /// <summary>What this node says of itself when it meets another.</summary>
    public PeerIdentity Self { get; set; }

    public PeerTable Peers { get; }

    public NodeCore<IActorRef, IActorRef> Core { get; }

    public FoundingWork Founding { get; }

    public HistoryWork Histories { get; }

    public PeerConnections Connections { get; }

    public ClusterWork Cluster { get; }

    public ReplicaHost Replicas { get; }

    public StatusCollector Status { get; }

    public NodeStop Stop { get; }

    public Standby Standby { get; }

    /// <summary>The node speaks with other nodes.</summary>
    public bool IsOpen => !Core.IsClosed && Core.Entry.IsOver is null;

    private bool IsStaying => IsOpen && !Replicas.Disks.Own.IsStopping;

    /// <summary>The state of g0 that this node follows.</summary>
    public MetaState? Meta => Core.Meta;

    /// <summary>Goes on with what the data directory says, and lets other nodes in.</summary>
    /// <param name="node">The node actor.</param>
    public void Begin(IActorRef node)
    {
        var saved = Self.Cluster is null ? null : Cluster.Kept();
        if (saved is not null)
        {
            Core.Entry.Recall(saved);
        }

        Histories.Tick();
        foreach (var first in _spec.Settings.BootstrapNodes.Where(first => first.Name != _spec.Settings.Node))
        {
            Connections.Connect(Self, first.Name, first.Address, Replicas.Hosted());
        }

        _spec.Door?.OpenTo(node);
        Run(Core.Begin(saved));
        Founding.Look();
    }

    /// <summary>Carries out the effects of an input of <see cref="Core"/>, which does nothing without this call.
    /// </summary>
    public void Run(IEnumerable<NodeEffect> effects)
    {
        foreach (var effect in effects)
        {
            _work.CarryOut(effect);
        }
    }

    public void See(PeerSeen seen)
    {
        Greet(seen.Peer, seen.Detour);
        _clusterLog.Hear(seen);
        Standby.Hear(seen.Peer, Meta, Replicas.Replicas);
        LookAtNodes();
        _placements.Hear(seen.Leads);
        var hello = new NodeHello(seen.Peer.Record(), seen.Peer.Cluster)
        {
            RestoresOnStart = seen.Peer.RestoresOnStart,
        };
        Run(Core.PeerSeen(hello, seen.Call));
        Replicas.Disks.Hear(seen.Peer.Node, seen.Disk);
        _spec.Placement.Stopping = Replicas.Disks.Stopping;
        Stop.Look();
    }

    /// <summary>Somebody without a link here has said hello through Akka.Remote.</summary>
    public void Answer(PeerWire.Hello stranger, IActorRef sender)
    {
        Founding.Hear(stranger);
        if (!Histories.Refuses(stranger))
        {
            if (IsOpen && stranger.History is not { IsAnswer: true })
            {
                Connections.Answer(stranger, Self, Replicas.Hosted());
            }
        }
        else if (Histories.AnswerTo(stranger) is { } answer)
        {
            sender.Tell(answer);
        }
    }

    /// <summary>Somebody has connected to the port of the links.</summary>
    public void Answer(ConnectionSpeaks speaks)
    {
        Founding.Hear(speaks.Hello);
        if (!Histories.Refuses(speaks.Hello))
        {
            // The other nodes of a history that has stopped learn of it through their links.
            var isOpen = IsOpen || (Core.Entry.Histories.IsStopped && !Core.IsClosed);
            Connections.Greet(speaks, Self, Replicas.Hosted(), isOpen);
        }
        else if (Histories.AnswerTo(speaks.Hello) is { } answer)
        {
            // The connection ends by itself, because no link lets it in.
            speaks.Connection.Say(answer);
        }
        else
        {
            speaks.Connection.Dispose();
        }
    }

    public void SeeClient(PeerIdentity client) => Greet(client, detour: null);

    public void Lose(NodeName node)
    {
        _pace.Changed(_spec.Clock.Now);
        Peers.Lost(node);
        LookAtNodes();
        Replicas.Lose(node);
        Run(Core.PeerLost(node));
        Status.Lost(node, Picture);
        Stop.Look();
    }

    /// <summary>Called on each tick of the node.</summary>
    public void LookAround()
    {
        // A single temporary node has nobody to leave the work to, and takes a last restore point while it stops.
        _spec.Condition.LeadsMetaGroup = Replicas.Replicas.Find(MetaState.MetaGroup) is { Leads: true } leader
            && (IsStaying || (_spec.Settings.IsTemporary && leader.Members?.Voters.Length == 1));
        Histories.Tick();
        if (Core.Entry.IsHalted || Core.IsClosed)
        {
            return;
        }

        if (Meta is not null && _spec.Condition.Ports.TakeNews() is { } warning)
        {
            _log.Warning("{0}", warning);
        }

        Standby.Tick(Meta, Replicas.Replicas);
        Founding.Look();
        Run(Core.Tick());
        Cluster.LogZoneWarning();
        Replicas.Disks.Rank(Core.Cluster.SuccessorRanks);
        Replicas.LookAround();
        LookAtNodes();
        Status.Look(Meta, Replicas.Replicas, _spec.Clock.Now);
        if (_pace.TakeTurn(_spec.Clock.Now, Replicas.Replicas.All.Count))
        {
            LookAtGroups();
        }
    }

    public void Take(ReplicaReport report)
    {
        var before = Replicas.Replicas.Find(report.Group)?.Report;
        if (before?.MissesUrgentChange(report.Status, report.IsLevel) != false)
        {
            _pace.Changed(_spec.Clock.Now);
        }

        Run(Core.Reported(report));
        if (Replicas.Replicas.Find(report.Group)?.GroupLeader is { } leader)
        {
            _placements.Hear([leader]);
        }

        Stop.Look();
    }

    /// <summary>A link is made anew with the next tick. A replica's end follows with Terminated.</summary>
    public void Take(ChildFailed failed)
    {
        if (Connections.Failed(failed.Child) is not { } peer)
        {
            Replicas.Take(failed);
            return;
        }

        var reason = ResourceShortage.Describe(failed.Failure);
        _log.Error("The link to {0} failed and is being restarted: {1}", peer, reason);
        if (ResourceShortage.IsCauseOf(failed.Failure))
        {
            Replicas.Liveness.LinkMetShortage(peer, reason, _spec.Clock.Now);
        }

        _spec.Region.Tell(new PeerLost(peer));
        Lose(peer);
    }

    /// <summary>For a region that has begun again.</summary>
    public void TellRegionAll()
    {
        _spec.Region.Tell(new PeerLinks(Peers.Links, Peers.Network));
        _spec.Region.Tell(Replicas.Hosted());
        Run(Core.RegionRestarted());
    }

    public void AnswerHealth(HealthQuery query, IActorRef asker)
    {
        var (health, own) = (Core.Health(query.IgnoresRedundancy), Replicas.Replicas);
        if (health is NodeHealth.Serving serving && HealthRules.NeedsReports(serving, Meta!, Self.Node, own))
        {
            Status.Ask(
                seen => Tell(HealthRules.WithReports(serving, seen, own.KnowsLeader).Behind(_spec.Fence.Now)),
                StatusWait,
                OwnReport,
                Picture);
        }
        else
        {
            Tell(health);
        }

        void Tell(NodeHealth answer) => asker.Tell(Status.Network.AddTo(answer, Peers.There));
    }

    /// <summary>Whether this temporary node has backups, and can take a restore point without any other node.</summary>
    private bool CanTakeLastPoint() =>
        _spec.Settings is { IsTemporary: true, Backup: not null, Node: var self }
        && Meta is { Configurations.IsEmpty: false, Origin.IsRestoring: false } meta
        && meta.Placements.Values.All(group => group.Replicas.All(replica => replica.Node == self));

    /// <summary>Stops the node for good, and logs what it leaves undone.</summary>
    /// <returns>False if it has to stay for the sake of its replicas.</returns>
    public bool TryClose()
    {
        var verdict = IsOpen ? Core.Departure() : null;
        if (verdict is { MustWait: true } && _lastPoint is null)
        {
            return false;
        }

        if (verdict?.Problem is not null && _lastPoint is null && CanTakeLastPoint())
        {
            // A write that another node's client made after the point would be lost.
            Replicas.CloseToPeers();
            _lastPoint = Task.Run(_spec.Condition.TakeLastPoint);
        }

        if (_lastPoint is { IsCompleted: false })
        {
            return false;
        }

        if (verdict?.Problem is { } problem && _lastPoint?.Result != true)
        {
            _log.Error("{0} Its data directory is {1}", problem, _spec.Directory.Path);
        }

        if (!Core.IsClosed)
        {
            _spec.End.Stopped();
            Run(Core.Close());
        }

        return true;
    }

    public NodeReport OwnReport() => _reporter.Report(this);

    public StatusCollector.Picture Picture() => new(Self.Cluster, Meta, Self.Address, Self.HttpAddress);

    public void Dispose()
    {
        Standby.Close();
        Replicas.Dispose();
        Histories.Close();
        _spec.Directory.Dispose();
    }

    private void Greet(PeerIdentity peer, string? detour)
    {
        if (Peers.LinkThatIsUp(peer.Node) is null)
        {
            _pace.Changed(_spec.Clock.Now);
        }

        Peers.Seen(peer, detour);
    }

    private void LookAtGroups()
    {
        Replicas.Scrub();
        _leaders.Tell(Replicas.Replicas.Leaders);
        if (IsStaying)
        {
            _clusterLog.LookAtLeaders(Replicas.Replicas);
        }

        if (Meta is { } meta)
        {
            Connections.Follow(meta, Self, Replicas.Hosted(), Core.Entry.Drained is not null);
        }
    }

    private void LookAtNodes()
    {
        if (IsStaying)
        {
            _clusterLog.LookAtNodes(Meta);
        }
        else
        {
            _clusterLog.Leave();
        }
    }
}
