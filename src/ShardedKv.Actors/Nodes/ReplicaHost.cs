using System.Collections.Immutable;
using Akka.Actor;
using Akka.Event;
using ShardedKv.Actors.Controller;
using ShardedKv.Actors.Integrity;
using ShardedKv.Actors.Messages;
using ShardedKv.Actors.Metrics;
using ShardedKv.Actors.Peers;
using ShardedKv.Actors.Replicas;
using ShardedKv.Actors.Scrubs;
using ShardedKv.Actors.Settings;
using ShardedKv.Actors.Time;
using ShardedKv.Core.Configurations;
using ShardedKv.Engine.Integrity;
using ShardedKv.Engine.Meta;
using ShardedKv.Engine.Nodes;
using ShardedKv.Engine.Recoveries;
using ShardedKv.Raft;
using ShardedKv.Storage.Directories;
using ShardedKv.Storage.Snapshots;

namespace ShardedKv.Actors.Nodes;

/// <summary>
/// Performs the effects of <see cref="NodeReplicas{TActor}"/>: it starts and stops the replicas' actors, which are
/// children of the node actor, and records on disk which replicas exist. It also runs the node's scrubs, state
/// comparisons and liveness check. Only the node actor calls it.
/// </summary>
internal sealed class ReplicaHost : IDisposable
{
    private readonly IActorContext _context;
    private readonly ShardedKvSettings _settings;
    private readonly NodeClock _clock;
    private readonly IActorRef _region;
    private readonly PeerTable _peers;
    private readonly ITimerScheduler _timers;
    private readonly ILoggingAdapter _log;
    private readonly NodeMeter _meter;
    private readonly ReplicaRecords _records;
    private readonly ComparisonWork _states;
    private readonly ScrubRounds _scrubs;
    private readonly NodeReplicas<IActorRef> _node;
    private readonly ReplicaStarter _starter;
    private readonly LivenessWatch _liveness;

    public ReplicaHost(
        IActorContext context, ShardedKvSettings settings, DataDirectory directory, NodeClock clock,
        IActorRef region, PeerTable peers, ITimerScheduler timers, ILoggingAdapter log,
        NodeMeter meter, NodeCondition condition, StandbyRecord? saved = null)
    {
        (_context, _settings, _clock, _region, _peers, _timers, _log, _meter) =
            (context, settings, clock, region, peers, timers, log, meter);
        _records = new ReplicaRecords(directory, settings.Journal, log);
        _states = new ComparisonWork(peers, log, Withdraw);
        _scrubs = new ScrubRounds(settings.Scrub, clock);
        _node = new NodeReplicas<IActorRef>(
            settings.Node, directory.Incarnation, _records, UnsyncedJournal.IsMarked(directory.Path),
            hasServer: settings.Journal == JournalKind.PostgreSql);
        var room = DiskCapacity = new DiskBudget(
            settings.Node.Value, settings.DiskFreeBytesMin, settings.DiskFreePercentMin);
        var engines = new StoreEngines(settings.Engine, directory, room, log);
        _starter = new ReplicaStarter(context, settings, _records, clock, region, peers, meter, room, engines, saved);
        _liveness = new LivenessWatch(
            settings.Liveness, condition, log);
        var logDirectory = Journals.NodeJournal.LogDirectory((ExtendedActorSystem)context.System, settings.Journal);
        Disks = new DiskMonitor(directory.Path, logDirectory, settings, clock, Replicas, peers, meter, condition, log);
    }

    /// <summary>The state machine whose effects this class performs. The node's core also gives it inputs.</summary>
    public NodeReplicas<IActorRef> Hosting => _node;

    public LocalReplicas<IActorRef> Replicas => _node.Replicas;

    public DiskMonitor Disks { get; }

    public DiskBudget DiskCapacity { get; }

    public Liveness Liveness => _liveness.Rules;

    /// <summary>True while the leadership of any local replica is still expected to move to another node.</summary>
    public bool IsHandingOver => Replicas.All.Any(replica => replica.IsHandingOver(Disks.Known.Reports));

    public HostedReplicas Hosted() => new(Replicas.All
        .Where(replica => replica.Actor is not null)
        .ToImmutableSortedDictionary(
            replica => replica.Group,
            replica => new HostedReplicaRef(replica.Replica, replica.Actor!) { IsStarting = replica.Report is null }));

    /// <summary>
    /// Call before <see cref="Hosting"/> applies this state, so that the replicas that it starts begin with this state.
    /// </summary>
    public void Prepare(MetaState meta) => _starter.Apply(meta);

    public void TellAll(MetaState meta)
    {
        _starter.Locate(meta, Replicas);
        foreach (var replica in Replicas.Actors)
        {
            replica.Tell(new MetaIs(meta));
        }
    }

    /// <summary>
    /// Tells the replicas that a peer is unreachable. Idle groups would not notice that by themselves.
    /// </summary>
    public void HandlePeerLost(NodeName node)
    {
        Disks.SetReport(node, null);
        foreach (var replica in Replicas.Actors)
        {
            replica.Tell(new PeerLost(node));
        }
    }

    public void Handle(ReplicaStopped stopped) => _node.Stopped(stopped);

    /// <summary>Records why a replica's actor has failed. An actor that is not a replica is ignored.</summary>
    public void Handle(ChildFailed failed)
    {
        if (Replicas.All.FirstOrDefault(replica => failed.Child.Equals(replica.Actor)) is { } replica)
        {
            _node.Stopped(StoreFailures.Thrown(replica.Group, replica.Replica, failed.Failure));
        }
    }

    /// <summary>Restarts a replica whose restart delay has passed.</summary>
    public void Handle(RestartDue due)
    {
        _node.RestartDue(due.Group);
        CarryOut();
    }

    public void Handle(JournalRemoved removed)
    {
        if (removed.Failure is { } failure)
        {
            _log.Warning(
                "Group {0}: cannot yet delete the journal of {1}, which is no longer needed: {2}",
                removed.Group, removed.Replica, failure);
        }

        _node.JournalRemoved(removed.Group, removed.Replica, isGone: removed.Failure is null);
        CarryOut();
    }

    public void Handle(CheckpointReport noted)
    {
        if (Replicas.Find(noted.Group) is { Members: { } members } replica)
        {
            _states.Noted(noted, members, replica.OtherNodes(_settings.Node), _clock.Now);
        }
    }

    public void Handle(ScrubEnded ended)
    {
        _scrubs.Ended(ended.Group, ended.IsComplete);
        if (ended.Altered is { } reason)
        {
            _node.Withdraw(ended.Group, reason);
            CarryOut();
        }

        Scrub();
    }

    /// <summary>Called on each tick of the node.</summary>
    public void Tick()
    {
        _states.Send(_clock.Now);
        _liveness.Check(_clock.Now);
    }

    /// <returns>False if the message is not for the replicas.</returns>
    public bool TryHandle(PeerMessage peerMessage)
    {
        switch (peerMessage.Kind)
        {
            case PeerMessageKind.StateReports:
                _states.Read(peerMessage, group => Replicas.Find(group)?.Members);
                return true;
            case PeerMessageKind.LeaderMove:
                LeaderMoves.Read(peerMessage, group => Replicas.Find(group)?.Actor, _log);
                return true;
            default:
                return false;
        }
    }

    /// <summary>Call when a child actor has terminated. An actor that is not a replica is ignored.</summary>
    public void Ended(IActorRef actor)
    {
        if (_node.Ended(actor) is { } group)
        {
            if (Replicas.Find(group) is { Stopped: { } stopped } replica)
            {
                _liveness.Rules.Ended(stopped, hadCaughtUp: replica.Report is { IsCaughtUp: true }, _clock.Now);
            }

            _states.Forget(group);
            _scrubs.Ended(group, isComplete: false);
            CarryOut();
        }
    }

    public void Dispose() => _meter.Dispose();

    /// <summary>Starts the next store's scrub if one is due.</summary>
    public void Scrub() =>
        _scrubs.Begin(_node.RunningOnOwnStores.ToDictionary(replica => replica.Group, replica => replica.Actor!));

    public void CarryOut(HostingEffect effect)
    {
        switch (effect)
        {
            case HostingEffect.Record record:
                if (_records.TryAdd(record))
                {
                    _node.Recorded(record);
                }

                break;
            case HostingEffect.Begin begin:
                _node.Started(
                    begin.Group, _starter.Start(Replicas.Find(begin.Group)!, begin.CampaignsFirst, Disks.Known));
                break;
            case HostingEffect.BeginLater later:
                if (later.Reason is { } reason)
                {
                    _log.Error(
                        "Group {0}: {1} is down and will restart from its disk in {2}: {3}",
                        later.Group, later.Replica, later.Pause, reason);
                }

                _timers.StartSingleTimer($"restart-{later.Group}", new RestartDue(later.Group), later.Pause);
                break;
            case HostingEffect.StayDown down:
                _log.Error(
                    "Group {0}: {1} stays down: {2}. What to do: {3}",
                    down.Group, down.Replica, down.Reason, down.Remedy);
                break;
            case HostingEffect.MarkUnsynced:
                _records.MarkUnsynced();
                break;
            case HostingEffect.WithdrawStore withdraw:
                Withdraw(withdraw);
                break;
            case HostingEffect.Stop<IActorRef> stop:
                _context.Stop(stop.Actor);
                break;
            case HostingEffect.RemoveJournal remove:
                RemoveJournal(remove.Hosted);
                break;
            case HostingEffect.Remove remove:
                if (_records.TryRemove(remove.Group, remove.Replica))
                {
                    _meter.Forget(remove.Group);
                    _liveness.Rules.Forget(remove.Group);
                    _log.Info("Group {0}: {1} was removed from this node", remove.Group, remove.Replica);
                    _node.Removed();
                }

                break;
            case HostingEffect.TellHosted:
                TellHosted();
                break;
            default:
                throw new InvalidOperationException($"no case for {effect.GetType().Name}");
        }
    }

    private void Withdraw(GroupId group, HashComparison.SelfDiffers differs)
    {
        _node.Withdraw(group, differs);
        CarryOut();
    }

    /// <summary>
    /// Performs the queued effects after an input that this class gave to <see cref="Hosting"/>. The effects of other
    /// inputs arrive through the node's core.
    /// </summary>
    private void CarryOut()
    {
        while (_node.TryNextEffect(out var effect))
        {
            CarryOut(effect);
        }
    }

    private void Withdraw(HostingEffect.WithdrawStore withdraw)
    {
        var (hosted, reason) = withdraw;
        _log.Error(
            "Group {0}: the store of {1} is withdrawn and will be fetched again from another replica: {2}",
            hosted.Group, hosted.Replica, reason);
        var isMarked = _records.TryWithdraw(hosted, reason);
        if (isMarked)
        {
            _meter.Group(hosted.Group).StoresWithdrawn.Add();
        }

        _node.StoreWithdrawn(hosted, isMarked);
    }

    private void RemoveJournal(HostedReplica hosted)
    {
        var (group, replica, plugin) = (hosted.Group, hosted.Replica, _settings.JournalPluginId);
        if (!_records.TryMarkRemoved(hosted))
        {
            _node.JournalRemoved(group, replica, isGone: false);
            return;
        }

        var persistenceId = ReplicaSpec.PersistenceIdOf(group, replica);
        _context.ActorOf(Props.Create(() => new ReplicaRemover(group, replica, persistenceId, plugin)));
    }

    private void TellHosted()
    {
        _meter.Down(Replicas.Down());
        var hosted = Hosted();
        _region.Tell(hosted);
        _peers.TellAll(hosted);
    }
}
