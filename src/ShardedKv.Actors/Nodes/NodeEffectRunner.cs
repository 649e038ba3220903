using Akka.Actor;
using Akka.Event;
using ShardedKv.Actors.Messages;
using ShardedKv.Actors.Peers;
using ShardedKv.Actors.Placements;
using ShardedKv.Actors.Settings;
using ShardedKv.Engine.Bootstrap;
using ShardedKv.Engine.Controller;
using ShardedKv.Engine.Histories;
using ShardedKv.Engine.Meta;
using ShardedKv.Engine.Nodes;

namespace ShardedKv.Actors.Nodes;

/// <summary>
/// Performs each <see cref="NodeEffect"/> by calling the component of the node that is responsible for it.
/// </summary>
internal sealed class NodeEffectRunner(
    NodeSpec spec,
    NodeParts node,
    IActorRef actor,
    ITimerScheduler timers,
    PlacementFeed placements,
    OwnLeaders leaders,
    IdleThrottle pace,
    ILoggingAdapter log)
{
    // The time between controller steps while something is in progress, such as an operation or a shard copy.
    private static readonly TimeSpan SoonInterval = TimeSpan.FromMilliseconds(100);

    private readonly BootstrapEffectRunner _entry = new(spec.Directory, node.Peers, log);
    private readonly JitWarmUp _warmUp = new(spec.Settings, log);
    private bool _hasComparedSettings;
    private int? _level;

    public void CarryOut(NodeEffect effect)
    {
        switch (effect)
        {
            case NodeEffect.OfEntry { Effect: HistoryEffect ofHistory }:
                node.Histories.CarryOut(ofHistory);
                break;
            case NodeEffect.OfEntry { Effect: var ofEntry }:
                _entry.CarryOut(ofEntry);
                TellPeers(ofEntry);
                break;
            case NodeEffect.OfCluster { Effect: ClusterEffect.AnnounceLastPoint { Step: var step } }:
                node.Replicas.Disks.Announce(step);
                break;
            case NodeEffect.OfCluster { Effect: ClusterEffect.TakeLastPoint }:
                _ = Task.Run(spec.Condition.TakeLastPoint)
                    .PipeTo(actor, success: isPublished => new LastPointEnded(isPublished));
                break;
            case NodeEffect.OfCluster { Effect: var ofCluster }:
                node.Cluster.CarryOut(ofCluster);
                break;
            case NodeEffect.OfReplicas { Effect: var ofReplicas }:
                node.Replicas.CarryOut(ofReplicas);
                break;
            case NodeEffect.SaveBootstrap save:
                save.IsSaved = _entry.TrySave(save.Record);
                break;
            case NodeEffect.SaveState save:
                save.IsSaved = node.Cluster.Keep(save.Bytes);
                break;
            case NodeEffect.Connect { State: var state }:
                Connect(state);
                break;
            case NodeEffect.TellReplicas { State: var state }:
                node.Replicas.TellAll(state);
                break;
            case NodeEffect.Route { State: var state }:
                spec.Region.Tell(state);
                break;
            case NodeEffect.Publish { State: var state }:
                placements.Take(state);
                _warmUp.StartOnce(state);
                spec.Condition.Access.Update(state);
                spec.ControllerProxy.Tell(new MetaIs(state));
                break;
            case NodeEffect.Elected:
                leaders.Tell(node.Replicas.Replicas.Leaders);
                break;
            case NodeEffect.DirectSoon:
                // A running timer is not restarted. If each new request postponed it, it might never fire.
                if (!timers.IsTimerActive(NodeTimer.Reconcile))
                {
                    timers.StartSingleTimer(NodeTimer.Reconcile, NodeTimer.Reconcile, SoonInterval);
                }

                break;
            case NodeEffect.Admit admit:
                spec.Region.Tell(new StopAccepting(admit.Refusal, admit.IsDrained));
                spec.Regions.Failover?.Tell(new StopAccepting(admit.Refusal, admit.IsDrained));
                break;
            case NodeEffect.SayGoodbye:
                node.Connections.Leave();
                break;
            default:
                throw new InvalidOperationException($"no case for {effect.GetType().Name}");
        }
    }

    private void Connect(MetaState meta)
    {
        node.Histories.Publish();
        node.Self = node.Standby.Update(meta, node.Self, node.Peers);
        node.Connections.Reconcile(meta, node.Self, node.Replicas.Hosted(), node.Core.Entry.DrainedReason is not null);
        pace.Changed(spec.Clock.Now);
        CompareSettingsOnce(meta);
        node.Replicas.Prepare(meta);
        if (meta.FeatureLevel > _level)
        {
            log.Info(
                "The cluster's feature level has risen from {0} to {1}. No node can go back to a version without it.",
                _level, meta.FeatureLevel);
        }

        _level = meta.FeatureLevel;
    }

    private void CompareSettingsOnce(MetaState meta)
    {
        if (_hasComparedSettings || meta.Configurations.IsEmpty)
        {
            return;
        }

        _hasComparedSettings = true;
        foreach (var warning in FixedSettings.Warnings(spec.Settings, meta))
        {
            log.Warning("{0}", warning);
        }
    }

    /// <summary>Updates the links after an effect that changes this node's identity or membership.</summary>
    private void TellPeers(BootstrapEffect effect)
    {
        switch (effect)
        {
            case Bootstrapped { Record: var record }:
                node.Self = node.Self with { Cluster = record.Cluster };
                node.Histories.Publish();
                node.Peers.TellAll(new IdentityIs(node.Self));
                foreach (var member in record.Members)
                {
                    node.Peers.Tell(member.Name, new ExpectPeer(new KnownPeer(member.Incarnation, [])));
                }

                break;
            case NodeIsCopied:
                node.Connections.EndAll();
                break;
            default:
                break;
        }
    }
}
