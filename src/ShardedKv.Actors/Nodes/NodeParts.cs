using Akka.Actor;
using Akka.Event;
using ShardedKv.Actors.Controller;
using ShardedKv.Actors.Links;
using ShardedKv.Actors.Messages;
using ShardedKv.Actors.Peers;
using ShardedKv.Actors.Placements;
using ShardedKv.Actors.Recoveries;
using ShardedKv.Actors.Settings;
using ShardedKv.Actors.Snapshots;
using ShardedKv.Actors.Status;
using ShardedKv.Actors.Threads;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Failures;
using ShardedKv.Engine.Bootstrap;
using ShardedKv.Engine.Controller;
using ShardedKv.Engine.Histories;
using ShardedKv.Engine.Meta;
using ShardedKv.Engine.Nodes;
using ShardedKv.Storage.Directories;

namespace ShardedKv.Actors.Nodes;

/// <summary>
/// Creates and connects the components of a node, and passes each event that concerns several of them to each in the
/// right order. <see cref="Core"/> makes the decisions, and the other components do the I/O.
/// </summary>
/// <remarks>
/// <para>The class is not thread-safe. <see cref="NodeActor"/> creates it, and calls <see cref="Start"/> once. It then
/// calls <see cref="Tick"/> once a second, and the other methods as messages arrive. To stop, it calls
/// <see cref="TryClose"/> until that returns true, waits for the replicas to terminate, and calls
/// <see cref="Dispose"/>, which releases the data directory last.</para>
/// <para>The inputs of <see cref="Core"/> that return effects are lazy, so each result must be passed to
/// <see cref="Run"/>. Several components keep a reference to this object and reach each other through it. Their
/// constructors may use only the properties that are already set.</para>
/// </remarks>
internal sealed class NodeParts : IDisposable
{
    // How long a health check waits for the reports of reachable nodes. A slower node is of no use to a client.
    private static readonly TimeSpan StatusWait = TimeSpan.FromSeconds(1);

    private readonly NodeSpec _spec;
    private readonly ILoggingAdapter _log;
    private readonly PlacementFeed _placements;
    private readonly OwnLeaders _leaders;
    private readonly ClusterLog _clusterLog;
    private readonly IdleThrottle _idleThrottle = new();
    private readonly NodeReporter _reporter;
    private readonly ProgressLog _progress;
    private readonly NodeEffectRunner _effectRunner;

    public NodeParts(IActorContext context, ITimerScheduler timers, NodeSpec spec)
    {
        (_spec, _log) = (spec, context.GetLogger());
        var (settings, directory, clock, region) = (spec.Settings, spec.Directory, spec.Clock, spec.Region);
        Self = NodeIdentity.Of(settings, directory, context.System, spec.Acceptor?.Links);
        var record = Self.Record();
        Peers = new PeerTable(clock, settings.Node);
        spec.Calls.SendThrough(Peers);
        var entry = new ClusterEntry(
            record, [.. settings.BootstrapNodes.Select(n => n.Name)], directory.Bootstrap,
            ClusterAges.NewId(Guid.NewGuid(), clock.Wall), directory.Path,
            listens: spec.Acceptor?.Links is TcpLinks,
            new HistoryStart(HistoryFile.Read(directory.Path), directory.ReplicaRecords.Count > 0),
            Self.RestoresOnStart);
        Histories = new HistoryTracker(spec, this, context.System, _log);
        var isListed = DecidedSettings.FormationOf(context.System) is null && settings.Dns is null;
        Founding = new SecondClusterGuard(spec, this, timers, isListed);
        Connections = new PeerConnections(context, settings, clock, region, Peers, spec.Acceptor?.Links, _log)
        {
            Reads = spec.Regions.Shared,
            Failover = spec.Regions.Failover,
            History = () => Histories.View,
        };
        _placements = new PlacementFeed((ExtendedActorSystem)context.System, spec.Placement, region, clock);
        _leaders = new OwnLeaders(settings.Node, Peers, _placements);
        Cluster = new ClusterWork(
            context, record, settings, directory, Peers, _log, group => Replicas!.Replicas.Find(group)?.Actor);
        Status = new StatusCollector(settings.Node, Peers, timers, _log);
        Standby = new Standby(record, directory.Path, clock, DiskThreads.Of(context.System), _log);
        Replicas = new ReplicaHost(
            context, settings, directory, clock, region, Peers, timers, _log, spec.Meter, spec.Condition,
            Standby.Record);
        Core = new(record, entry, Cluster.Node, Replicas.Hosting, Status.Network, new NodeSurroundings(spec, this));
        _reporter = new NodeReporter(spec, RunningFetches.Of(context.System));
        _progress = new ProgressLog(RunningFetches.Of(context.System), _log);
        _effectRunner = new NodeEffectRunner(
            spec, this, context.Self, timers, _placements, _leaders, _idleThrottle, _log);
        _clusterLog = new ClusterLog(spec, Peers, Status.Lags, _log);
        Stop = new LeadershipHandOver(Replicas, timers, Peers.Network);
    }

    /// <summary>The identity that this node sends in its hellos.</summary>
    public PeerIdentity Self { get; set; }

    public PeerTable Peers { get; }

    public NodeCore<IActorRef, IActorRef> Core { get; }

    public SecondClusterGuard Founding { get; }

    public HistoryTracker Histories { get; }

    public PeerConnections Connections { get; }

    public ClusterWork Cluster { get; }

    public ReplicaHost Replicas { get; }

    public StatusCollector Status { get; }

    public LeadershipHandOver Stop { get; }

    public Standby Standby { get; }

    /// <summary>True while the node takes part in the cluster and accepts new peers.</summary>
    public bool IsOpen => !Core.IsClosed && Core.Entry.ExitReason is null;

    private bool IsStaying => IsOpen && !Replicas.Disks.Own.IsStopping;

    /// <summary>The newest state of the meta group that the node has applied. Null until the first one.</summary>
    public MetaState? Meta => Core.Meta;

    /// <summary>
    /// Starts the node from the contents of its data directory, connects to the bootstrap nodes, and begins to accept
    /// connections.
    /// </summary>
    /// <param name="node">The node actor.</param>
    public void Start(IActorRef node)
    {
        var saved = Self.Cluster is null ? null : Cluster.Kept();
        if (saved is not null)
        {
            Core.Entry.RestoreHistory(saved);
        }

        Histories.Tick();
        foreach (var first in _spec.Settings.BootstrapNodes.Where(first => first.Name != _spec.Settings.Node))
        {
            Connections.Connect(Self, first.Name, first.Address, Replicas.Hosted());
        }

        _spec.Acceptor?.AcceptFor(node);
        Run(Core.Begin(saved));
        Founding.Check();
    }

    /// <summary>
    /// Performs the effects of an input of <see cref="Core"/>. The input does nothing until it is passed here.
    /// </summary>
    public void Run(IEnumerable<NodeEffect> effects)
    {
        foreach (var effect in effects)
        {
            _effectRunner.CarryOut(effect);
        }
    }

    /// <summary>Handles a hello that a link has received from another node.</summary>
    public void HandlePeerSeen(PeerSeen seen)
    {
        MarkReachable(seen.Peer, seen.FallbackReason);
        _clusterLog.RecordHello(seen);
        Standby.Hear(seen.Peer, Meta, Replicas.Replicas);
        CheckNodes();
        _placements.Hear(seen.Leads);
        var hello = new NodeHello(seen.Peer.Record(), seen.Peer.Cluster)
        {
            RestoresOnStart = seen.Peer.RestoresOnStart,
        };
        Run(Core.PeerSeen(hello, seen.Call));
        var before = Replicas.Disks.Known.Reports.GetValueOrDefault(seen.Peer.Node);
        Replicas.Disks.SetReport(seen.Peer.Node, seen.Disk);
        if (IsOpen && (seen.Disk.IsStopping, seen.Disk.LastPoint) != (before.IsStopping, before.LastPoint))
        {
            Run(Core.TellCluster(cluster => cluster.CheckDeparture()));
        }

        _spec.Placement.Stopping = Replicas.Disks.Stopping;
        Stop.Check();
    }

    /// <summary>Handles a hello that arrived through Akka.Remote from a peer to which this node has no link.</summary>
    public void HandleHello(PeerWire.Hello stranger, IActorRef sender)
    {
        Founding.HandleHello(stranger);
        if (!Histories.Refuses(stranger))
        {
            if (IsOpen && stranger.History is not { IsAnswer: true })
            {
                Connections.HandleHello(stranger, Self, Replicas.Hosted());
            }
        }
        else if (Histories.AnswerTo(stranger) is { } answer)
        {
            sender.Tell(answer);
        }
    }

    /// <summary>Handles the hello on an incoming connection to the port of the links.</summary>
    public void HandleHello(HelloReceived speaks)
    {
        Founding.HandleHello(speaks.Hello);
        if (!Histories.Refuses(speaks.Hello))
        {
            // A node that has stopped in favor of another history of the cluster still accepts links, so that its peers
            // learn that they must stop too.
            var isOpen = IsOpen || (Core.Entry.Histories.IsStopped && !Core.IsClosed);
            Connections.AcceptConnection(speaks, Self, Replicas.Hosted(), isOpen);
        }
        else if (Histories.AnswerTo(speaks.Hello) is { } answer)
        {
            // The connection closes by itself, because no link takes it over.
            speaks.Connection.SendHello(answer);
        }
        else
        {
            speaks.Connection.Dispose();
        }
    }

    public void HandleClientSeen(PeerIdentity client) => MarkReachable(client, detour: null);

    /// <summary>Tells all components that a peer is no longer reachable.</summary>
    public void HandlePeerLost(NodeName node)
    {
        _idleThrottle.Changed(_spec.Clock.Now);
        Peers.Lost(node);
        CheckNodes();
        Replicas.HandlePeerLost(node);
        Run(Core.PeerLost(node));
        Status.Lost(node, LocalView);
        Stop.Check();
    }

    /// <summary>Runs the node's periodic work. The node actor calls it once a second.</summary>
    public void Tick()
    {
        // A stopping node leaves the leader's work to its successor. A temporary node may have none, and then takes a
        // last restore point while it stops.
        _spec.Condition.LeadsMetaGroup = Replicas.Replicas.Find(MetaState.MetaGroup) is { Leads: true }
            && (IsStaying || (IsOpen && _spec.Settings.IsTemporary));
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
        Founding.Check();
        Run(Core.Tick());
        Cluster.LogZoneWarning();
        Replicas.Disks.Rank(Core.Cluster.SuccessorRanks);
        Replicas.Tick();
        CheckNodes();
        Status.Update(Meta, Replicas.Replicas, _spec.Clock.Now);
        _reporter.Tick(this);
        _progress.Tick(this, _spec.Clock.Now, asker => Status.Ask(asker, StatusWait, OwnReport, LocalView));
        if (_idleThrottle.TryRun(_spec.Clock.Now, Replicas.Replicas.All.Count))
        {
            CheckGroups();
        }
    }

    public void Handle(ReplicaReport report)
    {
        var before = Replicas.Replicas.Find(report.Group)?.Report;
        if (before?.MissesUrgentChange(report.Status, report.IsCaughtUp) != false)
        {
            _idleThrottle.Changed(_spec.Clock.Now);
        }

        Run(Core.Reported(report));
        if (Replicas.Replicas.Find(report.Group)?.GroupLeader is { } leader)
        {
            _placements.Hear([leader]);
        }

        Stop.Check();
    }

    /// <summary>
    /// Handles an exception in a child actor. A failed link is closed, and a later tick creates a new one. For a
    /// replica, the cause is recorded here and handled when its <c>Terminated</c> message arrives.
    /// </summary>
    public void Handle(ChildFailed failed)
    {
        if (failed.Child.Equals(Cluster.Controller))
        {
            // The node stops, so that the meta group elects another one, whose controller goes on.
            throw new InvalidOperationException($"The controller has failed: {failed.Failure}", failed.Failure);
        }

        if (Connections.Failed(failed.Child) is not { } peer)
        {
            Replicas.Handle(failed);
            return;
        }

        var reason = ResourceShortage.Describe(failed.Failure);
        _log.Error("The link to {0} failed and is being restarted: {1}", peer, reason);
        if (ResourceShortage.IsCauseOf(failed.Failure))
        {
            Replicas.Liveness.LinkMetShortage(peer, reason, _spec.Clock.Now);
        }

        _spec.Region.Tell(new PeerLost(peer));
        HandlePeerLost(peer);
    }

    /// <summary>Sends the links, the replicas and the routing state again to a region that has restarted.</summary>
    public void TellRegionAll()
    {
        _spec.Region.Tell(new PeerLinks(Peers.Links, Peers.Network));
        _spec.Region.Tell(Replicas.Hosted());
        Run(Core.RegionRestarted());
    }

    /// <summary>
    /// Answers a health check, after collecting the other nodes' reports if this node cannot judge alone.
    /// </summary>
    public void AnswerHealth(HealthQuery query, IActorRef asker)
    {
        var (health, own) = (Core.Health(query.IgnoresRedundancy), Replicas.Replicas);
        if (health is NodeHealth.Serving serving && HealthRules.NeedsReports(serving, Meta!, Self.Node, own))
        {
            Status.Ask(
                seen => Tell(HealthRules.WithReports(serving, seen, own.KnowsLeader).WithFence(_spec.Fence.Current)),
                StatusWait,
                OwnReport,
                LocalView);
        }
        else
        {
            Tell(health);
        }

        void Tell(NodeHealth answer) => asker.Tell(Status.Network.AddTo(answer, Peers.Reachable));
    }

    /// <summary>Stops the node for good if it may stop now, and logs what it leaves undone.</summary>
    /// <returns>False if the node must keep running, because its replicas are being replaced or it is taking a last
    /// restore point. The caller tries again later.</returns>
    public bool TryClose()
    {
        if (IsOpen && _spec.Settings is { IsTemporary: true, Backup: not null })
        {
            Run(Core.TellCluster(cluster => cluster.AllowLastPoint()));
        }

        var verdict = IsOpen ? Core.CheckShutdown() : null;
        if (verdict is { MustWait: true })
        {
            return false;
        }

        if (verdict is { Problem: { } problem, HasLastPoint: false })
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

    public StatusCollector.Picture LocalView() => new(Self.Cluster, Meta, Self.Address, Self.HttpAddress);

    public void Dispose()
    {
        Standby.Close();
        Replicas.Dispose();
        Histories.Close();
        _spec.Directory.Dispose();
    }

    private void MarkReachable(PeerIdentity peer, string? detour)
    {
        if (Peers.LinkThatIsUp(peer.Node) is null)
        {
            _idleThrottle.Changed(_spec.Clock.Now);
        }

        Peers.Seen(peer, detour);
    }

    private void CheckGroups()
    {
        Replicas.Scrub();
        _leaders.Tell(Replicas.Replicas.Leaders);
        if (IsStaying)
        {
            _clusterLog.CheckLeaders(Replicas.Replicas);
        }

        if (Meta is { } meta)
        {
            Connections.Reconcile(meta, Self, Replicas.Hosted(), Core.Entry.DrainedReason is not null);
        }
    }

    private void CheckNodes()
    {
        if (IsStaying)
        {
            _clusterLog.CheckNodes(Meta);
        }
        else
        {
            _clusterLog.Leave();
        }
    }
}
