using Akka.Actor;
using ShardedKv.Actors.Messages;
using ShardedKv.Engine.Network;

namespace ShardedKv.Actors.Nodes;

/// <summary>The first step of a node's stop: others come to lead its groups while it still serves. An application puts
/// its own steps between this one and the closing of the replicas.</summary>
internal sealed class NodeStop(ReplicaHost replicas, ITimerScheduler timers, SharedLinkMap network)
{
    // A transfer takes three until the new leader is known, and there has to be time for a second one.
    private const int HandOverRoundTrips = 10;

    // A transfer takes some tens of milliseconds; one that is lost is tried again after an election timeout.
    private static readonly TimeSpan HandOverMax = TimeSpan.FromSeconds(2);

    private readonly List<IActorRef> _waiting = [];

    /// <summary>Has other nodes lead, from now on. The answer comes once they do, as far as they can.</summary>
    public void HandOver(IActorRef asker)
    {
        replicas.Disks.StandDown();
        _waiting.Add(asker);
        timers.StartSingleTimer(
            HandOverIsOver.Instance, HandOverIsOver.Instance, network.Now.Fit(HandOverMax, HandOverRoundTrips));
        Look();
    }

    /// <summary>A replica has reported: its leadership may have moved.</summary>
    public void Look()
    {
        if (_waiting.Count > 0 && !replicas.IsHandingOver)
        {
            Answer();
        }
    }

    /// <summary>Ends the waiting, whether or not all leaderships have moved.</summary>
    public void Answer()
    {
        timers.Cancel(HandOverIsOver.Instance);
        _waiting.ForEach(asker => asker.Tell(HandedOver.Instance));
        _waiting.Clear();
    }
}

/// <summary>The node actor to itself: the time to hand over has run out.</summary>
internal sealed record HandOverIsOver
{
    public static readonly HandOverIsOver Instance = new();
}
