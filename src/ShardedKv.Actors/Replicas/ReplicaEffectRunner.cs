using Akka.Actor;
using Akka.Event;
using ShardedKv.Actors.Exports;
using ShardedKv.Actors.HandOff;
using ShardedKv.Actors.Messages;
using ShardedKv.Actors.Peers;
using ShardedKv.Actors.Snapshots;
using ShardedKv.Engine.Cuts;
using ShardedKv.Engine.Expiry;
using ShardedKv.Engine.Drivers;
using ShardedKv.Engine.Meta;
using ShardedKv.Engine.Replicas;
using ShardedKv.Raft;

namespace ShardedKv.Actors.Replicas;

/// <summary>Performs a replica's effects, except for those on its journal. It sends messages and replies, delegates
/// applying, reading and snapshot transfers to other actors and threads, and passes their results back to the replica.
/// It runs inside <see cref="ReplicaActor"/>, and never blocks.</summary>
internal sealed class ReplicaEffectRunner(
    ReplicaSpec spec, StoreOpened opened, IActorContext context, ITimerScheduler timers, ILoggingAdapter log)
{
    private readonly KeyReader _reads = new(spec, opened.Store, context.Self, opened.Applier, log);
    private readonly ApplyBacklog _backlog = new(opened.Applier);
    private readonly MembershipLog _members = new(spec, log);
    private readonly ReplicaReporter _reporter = new(spec, opened.Store, context, timers);

    private readonly SnapshotTransfers _snapshots = new(spec, opened.Store, opened.Applier, context, log);

    private readonly HandOffPeers _handOffs = new(spec, opened.Store, context.Self, context.Parent, log);

    public ReplicaCuts Cuts { get; } = new(spec, opened.Store, log);

    public AsIsExports AsIs { get; } = new(spec, opened.Store);

    public ReplicaTraces Traces { get; } = new(spec);

    /// <summary>The latest metadata of the cluster. Null until the first has arrived.</summary>
    public MetaState? Meta { get; set; }

    /// <summary>Handles the results of delegated work, and messages about snapshots, shard hand-offs and leadership
    /// transfers.</summary>
    /// <returns>False if the message is none of these.</returns>
    public bool Handle(object message, IActorRef sender, GroupReplica<Caller> replica)
    {
        switch (message)
        {
            case FoundLocked locked:
                replica.FoundLocked(locked.Caller);
                return true;
            case AppliedUpTo applied:
                replica.Applied(applied.Index, opened.Store.Shards?.HandOffs, opened.Store.Meta);
                return true;
            case LeaseValues values:
                if (replica.CheckLeaseOrRetry(values.Reads))
                {
                    KeyReader.Answer(values.Reads, values.Replies);
                }
                else
                {
                    values.Replies.ToList().ForEach(spec.Settings.Memory.Replies.Release);
                }

                return true;
            case CutExport export:
                Cuts.Answer(export, sender);
                return true;
            case ExpiredKeys found:
                replica.ExpiredFound(found.Removal);
                return true;
            case StoreEvent news:
                _snapshots.Handle(news, replica);
                return true;
            case SnapshotArrived arrived:
                _snapshots.Receive(arrived);
                return true;
            case HandOffEnvelope sent:
                if (_handOffs.Decode(sent) is { } handOff)
                {
                    replica.Receive(new Caller(sender, default), sent.From, handOff);
                }

                return true;
            case HandOffNotSent notSent:
                replica.HandOffNotSent(notSent.Question);
                return true;
            case HandOffApplied applied:
                replica.HandOffApplied(applied.Tag, applied.Reply);
                return true;
            case ShardRead read:
                replica.ShardRead(read.Answer);
                return true;
            case HandLeadershipTo next:
                if (replica.HandOver(next.To))
                {
                    log.Info("Group {0}: {1} hands leadership over to {2} on {3}", spec.Group, spec.Replica, next.To,
                        spec.ReplicaLocations.NodeOf(next.To));
                }

                return true;
            default:
                return false;
        }
    }

    public void Perform(DriverEffect effect, GroupReplica<Caller> replica)
    {
        switch (effect)
        {
            case Send send:
                spec.ReplicaLocations.LinkTo(send.Message.To)
                    ?.Tell(new SendRaft(spec.Group, send.Message) { Traced = Traces.Sending(send.Message, replica) });
                break;
            case ApplyEntry<Caller> apply:
                Traces.Committed(apply);
                _backlog.Add(apply, mayWait: apply.Tags.IsEmpty && MayApplyLater(replica));
                break;
            case AnswerRequests<Caller> answer:
                Traces.Answered(answer.Origins);
                Answer(answer);
                break;
            case ReadKeys<Caller> reads:
                _reads.Read(reads);
                break;
            case ServeCut<Caller> cut:
                Cuts.Serve(cut);
                break;
            case FindExpired look:
                _reads.Find(look);
                break;
            case FindUnfinished look:
                _reads.Find(look);
                break;
            case StateConfirmed confirmed:
                ((StateQuestion)confirmed.Read).Answer();
                break;
            case StateNotConfirmed refused:
                ((StateQuestion)refused.Read).Refuse(refused, Meta);
                break;
            case MakeSnapshot or DropSnapshot or FetchSnapshot or SwapStore:
                _snapshots.CarryOut(effect);
                break;
            case AskNode ask:
                _handOffs.Send(ask);
                break;
            case AnswerGroup<Caller> answer:
                _handOffs.Send(answer);
                break;
            case ReadShard<Caller> read:
                _handOffs.Send(read);
                break;
            case CopyDiffers copy:
                log.Error(
                    "Group {0}: the copy of {1} does not match its source; copying it again", spec.Group, copy.Shard);
                break;
            case AnswerMembership answered:
                _members.Answered(answered.Answer, replica.PlacementVersion);
                break;
            case LeadershipChanged or AnswerTransfer:
                // The next report shows who leads now.
                break;
            default:
                throw new InvalidOperationException($"no case for {effect.GetType().Name}");
        }
    }

    /// <summary>Flushes delayed entries if they may no longer wait, and reports the replica's status. Call after all
    /// effects of an input.</summary>
    public void Report(GroupReplica<Caller> replica, bool areTicksPaused)
    {
        if (areTicksPaused || !MayApplyLater(replica))
        {
            _backlog.Flush();
        }

        ReadOnlyReplicaProgress? standing = spec.Settings.IsReadOnly ? replica.ReadOnlyProgress : null;
        _reporter.Report(replica.Status, replica.Copies, replica.PlacementVersion, replica.HasCaughtUp, standing);
    }

    /// <summary>Updates the log's memory budget and write latency, logs membership changes, and ticks the helpers. Call
    /// after each tick.</summary>
    public void Observe(GroupReplica<Caller> replica)
    {
        replica.SetLogMemoryBudget(spec.Settings.Memory.Logs.Report(spec.Group, replica.LogBytes));
        _members.LogChanges(replica.Status);
        Cuts.Tick();
        AsIs.Tick();
        _backlog.Tick();
        var (writeTime, at) = replica.JournalLatency;
        spec.JournalLatency.Note(writeTime, at);
    }

    private bool MayApplyLater(GroupReplica<Caller> replica) => spec.Group != MetaState.MetaGroup
        && replica is { Waiting: 0, Status.Role: ReplicaRole.Follower };

    private static void Answer(AnswerRequests<Caller> answer)
    {
        var callers = default(CallerReplies);
        foreach (var caller in answer.Origins)
        {
            callers.Add(caller, answer.Reply);
        }

        callers.Send();
    }
}
