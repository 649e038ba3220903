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
using ShardedKv.Engine.Nodes;
using ShardedKv.Storage.Directories;

namespace ShardedKv.Actors.Nodes;

/// <summary>The parts of a node, and what concerns several of them: each hears of it in turn. One caller, the node actor.</summary>
internal sealed class NodeParts : IDisposable
{
    // While somebody waits for an operation, or a plan for its copies.
    private static readonly TimeSpan SoonInterval = TimeSpan.FromMilliseconds(100);

    private readonly NodeSpec _spec;
    private readonly ITimerScheduler _timers;
    private readonly ILoggingAdapter _log;
    private readonly PlacementFeed _placements;
    private readonly OwnLeaders _leaders;
    private readonly Rehearsal _rehearsal;
    private readonly ClusterLog _clusterLog;
    private readonly IdlePace _pace = new();
    private readonly NodeReporter _reporter;
    private readonly StoreComparison _stores;
    private bool _hasComparedSettings;

    /// <summary>The region knows the shard map, and so answers requests.</summary>
    private bool _isRouting;

    public NodeParts(IActorContext context, ITimerScheduler timers, NodeSpec spec)
    {
        (_spec, _timers, _log) = (spec, timers, context.GetLogger());
        var (settings, directory, clock, region) = (spec.Settings, spec.Directory, spec.Clock, spec.Region);
        Self = NodeIdentity.Of(settings, directory, context.System, spec.Door?.Links);
        var record = Self.Record();
        Peers = new PeerTable(clock, settings.Node);
        spec.Calls.SendThrough(Peers);
        Entry = new EntryWork(
            new ClusterEntry(
                record, [.. settings.BootstrapNodes.Select(n => n.Name)], directory.Bootstrap,
                ClusterAges.NewId(Guid.NewGuid(), clock.Wall), directory.Path,
                listens: spec.Door?.Links is TcpLinks, YieldedMark.Read(directory.Path), Self.RestoresOnStart),
            directory, Peers, _log, Enter, Withdraw, Yield);
        var isListed = DecidedSettings.GatheringOf(context.System) is null && settings.Dns is null;
        Founding = new FoundingWork(spec, this, timers, isListed);
        _stores = StoreComparison.Get(context.System);
        Connections = new PeerConnections(context, settings, clock, region, Peers, spec.Door?.Links, _log)
        {
            Reads = spec.Regions.Shared,
            Failover = spec.Regions.Failover,
        };
        _placements = new PlacementFeed((ExtendedActorSystem)context.System, spec.Placement, region, clock);
        _leaders = new OwnLeaders(settings.Node, Peers, _placements);
        Cluster = new ClusterWork(
            record, settings, directory, Peers, clock, _log, group => Replicas!.Replicas.Find(group)?.Actor, Keep, () => Replicas!.Disks.Stopping);
        _isRouting = !Cluster.MayHaveBeenReplaced;
        Status = new StatusCollector(settings.Node, Peers, timers, _log);
        Standby = new Standby(record, directory.Path, clock, DiskThreads.Of(context.System), _log);
        Replicas = new ReplicaHost(
            context, settings, directory, clock, region, Peers, timers, _log, spec.Meter, spec.Condition,
            Standby.Record);
        Availability = new Availability(region, spec.Fence, Entry.Entry, Peers, Replicas.Replicas, Status);
        _reporter = new NodeReporter(spec);
        _rehearsal = new Rehearsal(settings, _log);
        _clusterLog = new ClusterLog(spec, Peers, Status.Lags, _log);
        Stop = new NodeStop(Replicas, Connections, Availability, timers, spec.End, Peers.Network);
    }

    /// <summary>What this node says of itself when it meets another.</summary>
    public PeerIdentity Self { get; private set; }

    public PeerTable Peers { get; }

    public EntryWork Entry { get; }

    public FoundingWork Founding { get; }

    public PeerConnections Connections { get; }

    public ClusterWork Cluster { get; }

    public ReplicaHost Replicas { get; }

    public StatusCollector Status { get; }

    public Availability Availability { get; }

    public NodeStop Stop { get; }

    public Standby Standby { get; }

    /// <summary>The node speaks with other nodes.</summary>
    public bool IsOpen => !Stop.IsClosing && Entry.Entry.IsOver is null;

    private bool IsStaying => IsOpen && !Replicas.Disks.Own.IsStopping;

    /// <summary>The state of g0 that this node follows.</summary>
    public MetaState? Meta => Entry.Entry.Meta;

    public LocalReplica<IActorRef>? MetaReplica => Replicas.Replicas.Find(MetaState.MetaGroup);

    /// <summary>Goes on with what the data directory says, and lets other nodes in.</summary>
    /// <param name="node">The node actor.</param>
    public void Begin(IActorRef node)
    {
        foreach (var first in _spec.Settings.BootstrapNodes.Where(first => first.Name != _spec.Settings.Node))
        {
            Connections.Connect(Self, first.Name, first.Address, Replicas.Hosted());
        }

        _spec.Door?.OpenTo(node);
        Entry.Begin();
        Founding.Look();
        if (Self.Cluster is not null && Cluster.Kept() is { } kept && Entry.Take(kept))
        {
            Follow(kept);
        }
    }

    public void See(PeerSeen seen)
    {
        Greet(seen.Peer, seen.Detour);
        _clusterLog.Hear(seen);
        Standby.Hear(seen.Peer, Meta, Replicas.Replicas);
        LookAtNodes();
        _placements.Hear(seen.Leads);
        Entry.See(seen.Peer);
        Cluster.Greeted(seen.Peer, MetaReplica);
        Availability.Look();
        Replicas.Disks.Hear(seen.Peer.Node, seen.Disk);
        _spec.Placement.Stopping = Replicas.Disks.Stopping;
        Stop.Look();
    }

    public void SeeClient(PeerIdentity client) => Greet(client, detour: null);

    public void Lose(NodeName node)
    {
        _pace.Changed(_spec.Clock.Now);
        Peers.Lost(node);
        LookAtNodes();
        Replicas.Lose(node);
        Entry.Lose(node);
        Status.Lost(node, Picture);
        Stop.Look();
        Availability.Look();
    }

    /// <summary>Called on each tick of the node.</summary>
    public void LookAround()
    {
        _spec.Condition.LeadsMetaGroup = IsStaying && MetaReplica is { Leads: true };
        if (Entry.Entry.Copied is not null || Stop.IsClosing)
        {
            return;
        }

        if (Meta is not null && _spec.Condition.Ports.TakeNews() is { } warning)
        {
            _log.Warning("{0}", warning);
        }

        Entry.Tick();
        Standby.Tick(Meta, Replicas.Replicas);
        Founding.Look();
        Cluster.Tick(MetaReplica);
        Replicas.Disks.Rank(Cluster.SuccessorRanks);
        Direct();
        if (!_isRouting)
        {
            Route();
        }

        Replicas.LookAround();
        LookAtNodes();
        Status.Look(Meta, Replicas.Replicas, _spec.Clock.Now);
        Availability.Look();
        if (_pace.TakeTurn(_spec.Clock.Now, Replicas.Replicas.All.Count))
        {
            LookAtGroups();
        }
    }

    /// <summary>This node's replica of g0 has a newer state, or <see cref="Keep"/> has taken one.</summary>
    public void Follow(MetaState meta)
    {
        if (!Entry.Entry.Follow(meta))
        {
            return;
        }

        _stores.StoreIs(meta.Cluster);
        Self = Standby.Follow(meta, Self, Peers);
        Connections.Follow(meta, Self, Replicas.Hosted(), Entry.Entry.Drained is not null);
        _pace.Changed(_spec.Clock.Now);
        CompareSettingsOnce(meta);
        Replicas.Take(meta);
        Route();
        _placements.Take(meta);
        _rehearsal.Look(meta);
        Availability.Look();
        Cluster.Follow(meta, MetaReplica);
        _spec.Condition.Access.Follow(meta);
        Direct();
    }

    /// <summary>Saves a state that another node has sent, and then follows it. A node that followed it and then forgot
    /// it would serve by an older one after its next start.</summary>
    public void Keep(MetaState meta, ReadOnlyMemory<byte> bytes)
    {
        if (Entry.Take(meta) && Cluster.Keep(bytes))
        {
            Follow(meta);
        }
    }

    public void Take(ReplicaReport report)
    {
        var before = Replicas.Replicas.Find(report.Group)?.Report;
        if (before?.MissesUrgentChange(report.Status, report.IsLevel) != false)
        {
            _pace.Changed(_spec.Clock.Now);
        }

        var isElected = Replicas.Take(report);
        if (isElected)
        {
            _leaders.Tell(Replicas.Replicas.Leaders);
        }
        else if (Replicas.Replicas.Find(report.Group)?.GroupLeader is { } leader)
        {
            _placements.Hear([leader]);
        }

        if (isElected && report.Group == MetaState.MetaGroup)
        {
            Direct();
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
        Route();
        Availability.TellAgain();
    }

    /// <summary>Does what the cluster lacks, where g0 is led here.</summary>
    public void Direct() => DirectSoon(Cluster.Direct(MetaReplica, OwnReport));

    /// <param name="isWaitedFor">Somebody waits, or something is under way.</param>
    public void DirectSoon(bool isWaitedFor)
    {
        // A timer that runs is left alone: put off by each new asker it would never be due.
        if (isWaitedFor && !_timers.IsTimerActive(NodeDue.Direct))
        {
            _timers.StartSingleTimer(NodeDue.Direct, NodeDue.Direct, SoonInterval);
        }
    }

    public NodeHealth OwnHealth() => Availability.Own(Meta, Self.Cluster is not null, Cluster.WaitingFor, null);

    public NodeReport OwnReport() => _reporter.Report(this);

    public StatusCollector.Picture Picture() => new(Self.Cluster, Meta, Self.Address, Self.HttpAddress);

    public void Dispose()
    {
        Standby.Close();
        Replicas.Dispose();
        _spec.Directory.Dispose();
    }

    /// <summary>A node whose replicas may have been replaced could answer eventual reads from them. So its requests wait
    /// until it knows, and has stopped those replicas.</summary>
    private void Route()
    {
        _isRouting |= !Cluster.MayHaveBeenReplaced && !Replicas.Replicas.All.Any(replica => replica.IsLeaving);
        if (_isRouting && Meta is { } meta)
        {
            _spec.Region.Tell(meta);
        }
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
            Connections.Follow(meta, Self, Replicas.Hosted(), Entry.Entry.Drained is not null);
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

    private void CompareSettingsOnce(MetaState meta)
    {
        if (_hasComparedSettings || meta.Configurations.IsEmpty)
        {
            return;
        }

        _hasComparedSettings = true;
        foreach (var warning in FixedSettings.Warnings(_spec.Settings, meta))
        {
            _log.Warning("{0}", warning);
        }
    }

    private void Enter(BootstrapRecord record)
    {
        Self = Self with { Cluster = record.Cluster };
        _stores.StoreIs(record.Cluster);
        Peers.TellAll(new IdentityIs(Self));
        foreach (var member in record.Members)
        {
            Peers.Tell(member.Name, new ExpectPeer(new KnownPeer(member.Incarnation, [])));
        }

        Replicas.Enter(record);
    }

    private void Yield()
    {
        Self = Self with { YieldedTo = Entry.Entry.YieldedTo };
        _stores.StoreIs(null);
        Peers.TellAll(new IdentityIs(Self));
        Replicas.Stop();
        Availability.Look();
    }

    // The replicas here are another process's. Nothing that they say may be heard, and nobody may be told what they hold.
    private void Withdraw()
    {
        Connections.EndAll();
        Replicas.Stop();
        Availability.Look();
    }
}
