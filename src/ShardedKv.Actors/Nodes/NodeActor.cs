using Akka.Actor;
using Akka.Event;
using ShardedKv.Actors.Controller;
using ShardedKv.Actors.Exports;
using ShardedKv.Actors.HandOff;
using ShardedKv.Actors.Messages;
using ShardedKv.Actors.Peers;
using ShardedKv.Actors.Recoveries;
using ShardedKv.Actors.Scrubs;
using ShardedKv.Actors.Stores;
using ShardedKv.Actors.Threads;
using ShardedKv.Core.Failures;
using ShardedKv.Engine.Integrity;
using ShardedKv.Engine.Meta;
using ShardedKv.Engine.Nodes;
using ShardedKv.Engine.Recoveries;

namespace ShardedKv.Actors.Nodes;

/// <summary>
/// Runs a node. It is the parent of the node's links and replicas, and dispatches each message to the component of
/// <see cref="NodeParts"/> that handles it.
/// </summary>
/// <remarks>
/// It runs on a dedicated thread. It is never restarted: an exception stops the node, unless a shortage of resources
/// interrupted a message that changes nothing.
/// </remarks>
#pragma warning disable CA1001 // What an actor holds is disposed of in PostStop.
internal sealed class NodeActor(NodeSpec spec) : UntypedActor, IWithTimers
#pragma warning restore CA1001
{
    public const string ActorName = "sharded-kv";

    public const string Dispatcher = "sharded-kv.node-dispatcher";

    private static readonly TimeSpan TickInterval = TimeSpan.FromSeconds(1);

    /// <summary>How often a stopping node checks whether its replicas have been replaced.</summary>
    private static readonly TimeSpan ShutdownCheckInterval = TimeSpan.FromMilliseconds(50);

    private readonly ILoggingAdapter _log = Context.GetLogger();
    private NodeParts _node = null!;

    public ITimerScheduler Timers { get; set; } = null!;

    private NodeCore<IActorRef, IActorRef> Core => _node.Core;

    // A failed child is stopped and reported, never restarted in place. Its new state and its journal could otherwise
    // disagree about what it had sent and promised.
    protected override SupervisorStrategy SupervisorStrategy() =>
        new ReportingStrategy((child, failure) => Self.Tell(new ChildFailed(child, failure)));

    protected override void PreStart()
    {
        DiskThreads.KeepFor(Context);
        _node = new NodeParts(Context, Timers, spec);
        Context.System.EventStream.Subscribe(Self, typeof(RegionRestarted));
        LocalRecovery.AnswerCalls(spec.Calls, Self);
        _node.Start(Self);
        StoreComparison.Get(Context.System).Listener = Self;
        Timers.StartPeriodicTimer(NodeTimer.Tick, NodeTimer.Tick, TickInterval);
        _node.Replicas.Disks.Measure();
        Timers.StartPeriodicTimer(NodeTimer.Disk, NodeTimer.Disk, spec.Settings.DiskInterval);
    }

    protected override void PostStop() => _node.Dispose();

    // Exceptions are caught here to prevent a restart by the guardian. A restarted actor would have a closed data
    // directory and no replicas, so it would look alive to its peers and be useless.
    protected override bool AroundReceive(Receive receive, object message)
    {
        try
        {
            return base.AroundReceive(receive, message);
        }
        catch (Exception failure) when (ChangesNothing(message) && ResourceShortage.IsCauseOf(failure))
        {
            _log.Warning(
                "A {0} message was not answered: {1}", message.GetType().Name, ResourceShortage.Describe(failure));
            return true;
        }
        catch (Exception failure)
        {
            spec.End.Failed(failure);
            _log.Error(failure, "{0}", spec.End.Reason);
            spec.Region.Tell(new StopAccepting(spec.End.Reason));
            Context.Stop(Self);
            return true;
        }
    }

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case ReplicaReported { Report: var report }:
                _node.Handle(report);
                break;
            case LeaderIs:
                break;
            case MetaState meta:
                _node.Run(Core.Applied(meta));
                break;
            case PeerSeen { Peer.IsClient: true } client:
                _node.HandleClientSeen(client.Peer);
                break;
            case PeerSeen seen:
                _node.HandlePeerSeen(seen);
                break;
            case NameTaken taken:
                _node.Run(Core.TellEntry(entry => entry.NameTaken(taken.Peer, taken.First)));
                break;
            case PeerLost lost:
                _node.HandlePeerLost(lost.Node);
                break;
            case PeerMessage peerMessage:
                PeerMessageDispatcher.Dispatch(peerMessage, _node, spec, _log);
                break;
            case NodeTimer.Disk:
                _node.Replicas.Disks.Measure();
                break;
            case NodeTimer.Tick:
                _node.Tick();
                break;
            case NodeTimer.Founding:
                _node.Founding.Check();
                break;
            case NodeTimer.Reconcile:
                _node.Run(Core.Reconcile());
                break;
            case OperationQuery or ConfirmedMetaQuery or MetaConfirmed or MoveLeader or MetaCommand or LastPointEnded:
                _node.Run(Core.TellCluster(ClusterWork.InputOf(message, Sender)));
                break;
            case FromController answer when answer.Controller.Equals(_node.Cluster.Controller):
                _node.Run(Core.ControllerAnswered(answer.Output));
                break;
            case FromController:
                // That controller's term has ended.
                break;
            case JournalRemoved removed:
                _node.Replicas.Handle(removed);
                break;
            case PeerRefused refused:
                _node.Founding.HandleHello(refused.Hello);
                break;
            case PeerWire.Hello stranger:
                _node.HandleHello(stranger, Sender);
                break;
            case HelloReceived speaks:
                _node.HandleHello(speaks);
                break;
            case SearchMessage search:
                _node.Connections.Handle(search, _node.Self);
                break;
            case HistoryFound found when !Core.IsClosed:
                _node.Run(Core.TellEntry(entry => entry.Histories.Meet(found.Meeting)));
                break;
            case KeepHistory keep:
                _node.Histories.Keep(keep, Sender);
                break;
            case NodesFound found when _node.IsOpen:
                _node.Connections.Handle(found, _node.Self, _node.Replicas.Hosted());
                break;
            case PeerConnectionClosed over:
                _node.Connections.Handle(over);
                break;
            case SendHandOffTo handOff:
                HandOffSender.Pass(handOff, spec.Settings.Node, _node.Replicas.Replicas, _node.Peers, Sender);
                break;
            case StatusQuery query:
                _node.Status.Ask(Sender.Tell, query.Wait, _node.OwnReport, _node.LocalView);
                break;
            case StatusCollector.Due:
                _node.Status.Answer(_node.LocalView());
                break;
            case ExportQuery export:
                ExportDirections.Answer(export, _node.Meta, spec.Settings.Node, _node.Replicas.Replicas, Sender);
                break;
            case SurveyQuery:
                Sender.Tell(LocalRecovery.Draft(_node));
                break;
            case RecoveryOrders orders when _node.IsOpen:
                LocalRecovery.CarryOut(orders, _node);
                break;
            case MetaQuery:
                Sender.Tell(new MetaAnswer(_node.Meta));
                break;
            case HealthQuery health:
                _node.AnswerHealth(health, Sender);
                break;
            case ReplicaStopped stopped:
                _node.Replicas.Handle(stopped);
                break;
            case ChildFailed failed:
                _node.Handle(failed);
                break;
            case RegionRestarted:
                _node.TellRegionAll();
                break;
            case RestartDue due:
                _node.Replicas.Handle(due);
                break;
            case CheckpointReport noted:
                _node.Replicas.Handle(noted);
                break;
            case ScrubEnded ended:
                _node.Replicas.Handle(ended);
                break;
            case HandOverLeaderships:
                Core.BeginShutdown();
                _node.Stop.HandOver(Sender);
                if (_node.IsOpen)
                {
                    _node.Run(Core.Reconcile());
                }

                break;
            case HandOverIsOver:
                _node.Stop.Answer();
                break;
            case StopNode when _node.TryClose():
                EndWhenEmpty();
                break;
            case StopNode:
                Timers.StartSingleTimer(message, message, ShutdownCheckInterval);
                break;
            case Terminated terminated:
                _node.Replicas.Ended(terminated.ActorRef);
                _node.Connections.Ended(terminated.ActorRef);
                EndWhenEmpty();
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    // After any other message that was cut short, the node's state is not known, and only a restart helps.
    private static bool ChangesNothing(object message) => message
        is StatusQuery or StatusCollector.Due or HealthQuery or MetaQuery or ExportQuery or SurveyQuery
        or PeerMessage { Kind: PeerMessageKind.StatusQuery or PeerMessageKind.StatusAnswer };

    private void EndWhenEmpty()
    {
        if (Core.IsClosed && !_node.Replicas.Replicas.Actors.Any())
        {
            Context.Stop(Self);
        }
    }
}
