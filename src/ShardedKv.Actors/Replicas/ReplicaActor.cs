using Akka.Actor;
using Akka.Event;
using Akka.Persistence;
using ShardedKv.Actors.Exports;
using ShardedKv.Actors.Failover;
using ShardedKv.Actors.Journals;
using ShardedKv.Actors.Messages;
using ShardedKv.Actors.Peers;
using ShardedKv.Actors.Recoveries;
using ShardedKv.Actors.Scrubs;
using ShardedKv.Actors.Threads;
using ShardedKv.Core.Failures;
using ShardedKv.Core.Life;
using ShardedKv.Engine.Drivers;
using ShardedKv.Engine.Nodes;
using ShardedKv.Engine.Recoveries;
using ShardedKv.Engine.Replicas;
using ShardedKv.Raft;
using ShardedKv.Raft.Messages;

namespace ShardedKv.Actors.Replicas;

/// <summary>Hosts one replica of one group on this node. It feeds messages to <see cref="GroupReplica{TOrigin}"/>,
/// which makes all decisions, and performs the resulting effects in order.</summary>
/// <remarks>
/// At startup the actor replays its journal, while its child <see cref="StoreActor"/> opens the store. It stashes other
/// messages until both are done. For each later message it sets the time, passes the input on, and drains the effects.
/// It performs journal effects itself, and leaves the others to <see cref="ReplicaEffectRunner"/>. It publishes the
/// read permit before each effect and after the last.
/// <para>The actor runs on the request threads, and must never block. Nothing that depends on a journal write is sent
/// before the journal has confirmed that write.</para>
/// <para>A failed write stops the actor, which tells its parent why. It is never restarted in place, because its state
/// in memory would no longer match its journal.</para>
/// </remarks>
internal sealed class ReplicaActor : UntypedPersistentActor, IWithTimers
{
    private readonly ReplicaSpec _spec;
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly RaftReplay _recovery;

    // These fields are set once the store is open.
    private StoreOpened _opened = null!;
    private ReplicaEffectRunner _effects = null!;
    private GroupReplica<Caller>? _replica;
    private ReadPort? _port;
    private ReplicaLogWriter? _events;
    private ReplicaTicks? _ticks;
    private bool _stopping;

    public ReplicaActor(ReplicaSpec spec)
    {
        _spec = spec;
        PersistenceId = spec.PersistenceId;
        JournalPluginId = spec.Settings.JournalPluginId;
        SnapshotPluginId = "akka.persistence.no-snapshot-store";
        _recovery = new RaftReplay(spec.Replica, spec.Initial);
        var (self, node) = (Self, Context.Parent);
        Context.ActorOf(Props.Create(() => new StoreActor(spec, self, node)).OnDiskThreads(), "store");
    }

    public override string PersistenceId { get; }

    public ITimerScheduler Timers { get; set; } = null!;

    /// <inheritdoc />
    /// <remarks>The store is the snapshot, so Akka keeps none.</remarks>
    public override Akka.Persistence.Recovery Recovery => new(SnapshotSelectionCriteria.None);

    // Do not restart a failed child. A failed applier leaves its store between two entries, and the next entry could
    // not be applied after a restart either.
    protected override SupervisorStrategy SupervisorStrategy() => new OneForOneStrategy(_ => Directive.Escalate);

    protected override void PostStop()
    {
        _port?.Close();
        _ticks?.Stop();
        _effects?.Cuts.Dispose();
        _effects?.AsIs.Dispose();
        _spec.Counters.Update(null);
        _spec.Counters.IsSleeping = false;
        _spec.Settings.Memory.Logs.Forget(_spec.Group);
    }

    protected override void OnRecover(object message)
    {
        if (message is ReplicaEvent replicaEvent)
        {
            _recovery.Add(new JournalSequence(LastSequenceNr), replicaEvent);
        }
    }

    protected override void OnCommand(object message)
    {
        if (_replica is null)
        {
            HandleBeforeStart(message);
            return;
        }

        // Set the time before every input. Bounded reads depend on it, and the process may have been paused since its
        // last tick.
        _replica.Links = _spec.Network?.Now ?? _replica.Links;
        _replica.SetTime(_spec.Clock.Now);
        switch (message)
        {
            case Requests requests:
                Handle(requests);
                break;
            case RaftMessages messages:
                _effects.Traces.Received(messages.Traced);
                foreach (var item in messages.Items)
                {
                    if (item is AppendEntries)
                    {
                        _ticks!.Heard();
                    }

                    _replica.Receive(item);
                }

                break;
            case EventWritten { Failure: { } failure, Write: var refused }:
                OnPersistFailure(failure, refused.Event, refused.Sequence.Value);
                break;
            case EventWritten written:
                _effects.Traces.Written(written.Write);
                _replica.JournalWritten(written.Write.Token);
                break;
            case PeerLost lost:
                foreach (var (replica, _) in _spec.ReplicaLocations.Nodes.Where(located => located.Value == lost.Node))
                {
                    _replica.NodeSuspected(replica);
                }

                break;
            case ReplicaTicks.Tick tick:
                var count = _ticks!.HandleTick(tick, _replica);
                _replica.SetLocations(_spec.ReplicaLocations.Nodes);
                _replica.Tick(_opened.Store.Machine.LogTime, _opened.Store.Shards?.FirstExpiry, count);
                _replica.FinishTransactions(_opened.Store.Shards?.FirstUnfinished);
                if (_port!.TakeUse())
                {
                    _replica.PermitUsed();
                }

                _effects.Observe(_replica);
                break;
            case MetaIs meta:
                _effects.Meta = meta.State;
                _replica.SetLocations(_spec.ReplicaLocations.Nodes);
                _replica.Update(meta.State);
                break;
            case NodeDisks disks:
                _replica.SetDiskReports(disks.Reports);
                _replica.RefuseWrites(disks.RefusesWrites);
                _opened.Store.SaveSpace(disks.SavesSpace);
                break;
            case ConfirmExport { IsAsIs: true } export:
                _effects.AsIs.Answer(export, _replica.Unapplied, Sender);
                break;
            case ConfirmExport export:
                _replica.Read(new ExportRead(export, _spec, _opened.Store, Sender));
                break;
            case StateQuestion question:
                _replica.Read(question);
                break;
            case ConfirmMeta confirm:
                _replica.Read(new MetaRead(confirm, _opened.Store, Context.Parent));
                break;
            case ReadVerdicts read:
                // Akka.Cluster's members renew their leases only at a feature level at which all nodes understand votes
                // that report the leader's silence.
                _replica.ReportSilenceInVotes();
                _replica.Read(
                    new VerdictsQuestion(read.Number, _replica.Status.LeaderGapMilliseconds, _opened.Store, Sender));
                break;
            case FindingsQuery:
                using (var held = _opened.Store.Hold())
                {
                    var shards = held.Generation.Shards is null ? null : held.Snapshot;
                    var findings = ReplicaFindings.Of(_spec.Group, _replica.Status, _replica.HasCaughtUp, shards);
                    Sender.Tell(findings with { KnownCommit = _replica.KnownCommit });
                }

                break;
            case HaltOrder halt:
                _replica.Halt(halt);
                break;
            case ProposeMeta propose:
                _replica.Propose(propose.Command);
                break;
            case BeginScrub begin:
                _opened.Scrub.Tell(begin);
                break;
            case ReportDue or DeleteMessagesSuccess:
                break;
            case DeleteMessagesFailure { Cause: var cause } when ResourceShortage.IsCauseOf(cause):
                // If the runtime caches this failure, no deletion will ever succeed, so the liveness check must learn
                // of it.
                _replica.Failed(
                    StopCause.ResourceShortage, $"old events cannot be deleted: {ResourceShortage.Describe(cause)}");
                break;
            case DeleteMessagesFailure failed:
                // The next deletion covers these events too.
                _log.Warning("Group {0}: deleting old events of {1} failed: {2}", _spec.Group, _spec.Replica,
                    failed.Cause.Message);
                break;
            default:
                if (!_effects.Handle(message, Sender, _replica))
                {
                    Unhandled(message);
                    return;
                }

                break;
        }

        CarryOut();
    }

    protected override void OnPersistFailure(Exception cause, object @event, long sequenceNr)
    {
        FailReplica(
            JournalFailures.StopReasonOf(cause),
            $"the journal failed to write event {sequenceNr}: {ResourceShortage.Describe(cause)}");
        if (!JournalFailures.IsExpectedFailure(cause))
        {
            base.OnPersistFailure(cause, @event, sequenceNr);
        }
    }

    protected override void OnPersistRejected(Exception cause, object @event, long sequenceNr) => FailReplica(
        ResourceShortage.IsCauseOf(cause) ? StopCause.ResourceShortage : StopCause.Broken,
        $"the journal rejected event {sequenceNr}: {ResourceShortage.Describe(cause)}");

    protected override void OnRecoveryFailure(Exception reason, object? message = null)
    {
        Stop(JournalFailures.StopReasonOf(reason), $"its journal cannot be read: {ResourceShortage.Describe(reason)}");
        if (!JournalFailures.IsExpectedFailure(reason))
        {
            base.OnRecoveryFailure(reason, message);
        }
    }

    /// <summary>Handles messages after the journal has been replayed, until the store is open.</summary>
    private void HandleBeforeStart(object message)
    {
        switch (message)
        {
            case StoreOpened opened:
                _opened = opened;
                Start(opened.Store, opened.State);
                Stash.UnstashAll();
                break;
            case StoreNotOpened failed:
                Stop(failed.End, failed.Reason);
                break;
            default:
                Stash.Stash();
                break;
        }
    }

    private void Start(GroupStore store, StoreState state)
    {
        var options = _spec.Settings.Raft with { Self = _spec.Replica };
        RaftDriver driver;
        try
        {
            var limits = new DriverOptions { Compaction = _spec.Settings.Compaction, GathersCommands = true };
            driver = _recovery.Finish(state, options, (ulong)Random.Shared.NextInt64(), limits);
        }
        catch (ReplayException failure)
        {
            // All events were read, so Akka.Persistence does not see this as a failed recovery. If the exception
            // escaped, it would count as a bug.
            Stop(JournalFailures.StopReasonOf(failure), failure.Message);
            return;
        }

        _replica = new GroupReplica<Caller>(_spec.Group, driver, store.Shards?.HandOffs, _spec.Options);
        _events = ReplicaLogWriter.Of((ExtendedActorSystem)Context.System, _spec.Settings.Journal, PersistenceId, Self);
        _replica.StoreDurable(store.Durable);
        _effects = new ReplicaEffectRunner(_spec, _opened, Context, Timers, _log);
        _port = new ReadPort(_spec, store, Self);
        _spec.Region.Tell(_port);
        if (store.Meta is { } meta)
        {
            Context.Parent.Tell(meta);
        }

        // A first tick starts the log clock, without which no entry can be proposed.
        _replica.SetTime(_spec.Clock.Now);
        _replica.SetLocations(_spec.ReplicaLocations.Nodes);
        _replica.Tick(store.Machine.LogTime);
        if (_spec.Committed is { } committed)
        {
            _replica.RestoreCommit(committed);
        }

        if (_spec.CampaignsFirst && _replica.Status is { LastLog.Index.Value: 0, Term.Value: 0 })
        {
            _replica.Campaign();
        }

        _ticks = new ReplicaTicks(Timers, _spec, Self);
        CarryOut();
    }

    private void Handle(Requests requests)
    {
        _effects.Traces.RequestsArrived(requests.Items);
        _replica!.BeginBatch();
        for (var i = 0; i < requests.Items.Count; i++)
        {
            var request = requests.Items[i];
            var caller = new Caller(requests.Origin, request.Correlation, request.IsRead ? null : request.Parent);
            if (request.IsRead)
            {
                _replica.Read(caller, request.Body);
            }
            else
            {
                _replica.Write(caller, request.Body);
            }
        }

        _replica.EndBatch();
    }

    private void CarryOut()
    {
        while (!_stopping && _replica!.TryNextEffect(out var effect))
        {
            _port!.Publish(_replica.RenewPermit());
            switch (effect)
            {
                case WriteJournal write:
                    Persist(write);
                    break;
                case DeleteJournal delete when _events is not null:
                    _events.Delete(delete.UpTo);
                    break;
                case DeleteJournal delete:
                    DeleteMessages(delete.UpTo.Value);
                    break;
                case ReplicaStops stop:
                    Stop(stop.End, stop.Reason);
                    break;
                default:
                    _effects.Perform(effect, _replica);
                    break;
            }
        }

        if (!_stopping)
        {
            _port!.Publish(_replica!.RenewPermit());
            _ticks!.Follow(_replica);
            _effects.Report(_replica, _ticks.IsPaused);
            _spec.Counters.IsSleeping = _replica.IsResting;
        }
    }

    /// <summary>Writes one event to the journal. The replica has chosen its sequence number, and is told when it is
    /// durable.</summary>
    private void Persist(WriteJournal write)
    {
        _effects.Traces.Writing(write, _replica!);
        if (_events is not null)
        {
            _events.Write(write);
            return;
        }

        PersistAsync(write.Event, _ =>
        {
            _effects.Traces.Written(write);
            _replica!.SetTime(_spec.Clock.Now);
            Invariant.Holds(
                LastSequenceNr == write.Sequence.Value, "the journal and the replica agree on the sequence number");
            _replica.JournalWritten(write.Token);
            CarryOut();
        });
    }

    /// <summary>Stops the replica after a failure. Pending requests are refused first.</summary>
    private void FailReplica(StopCause end, string reason)
    {
        _replica!.Failed(end, reason);
        CarryOut();
    }

    private void Stop(StopCause end, string reason)
    {
        _stopping = true;
        _port?.Close();
        _log.Error("Replica {0} of group {1} is stopping: {2}", _spec.Replica, _spec.Group, reason);
        Context.Parent.Tell(new ReplicaStopped(_spec.Group, _spec.Replica, end, reason));
        Context.Stop(Self);
    }
}
