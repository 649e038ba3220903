using Akka.Actor;
using ShardedKv.Actors.Messages;
using ShardedKv.Engine.Network;

namespace ShardedKv.Actors.Nodes;

/// <summary>How a node stops, in two steps that an application puts its own between: others come to lead its groups while it serves; then its replicas close.</summary>
internal sealed class NodeStop(
    ReplicaHost replicas, PeerConnections neighbours, Availability availability, ITimerScheduler timers, NodeEnd end,
    SharedLinkMap network)
{
    // A transfer takes three until the new leader is known, and there has to be time for a second one.
    private const int HandOverRoundTrips = 10;

    // A transfer takes some tens of milliseconds; one that is lost is tried again after an election timeout.
    private static readonly TimeSpan HandOverMax = TimeSpan.FromSeconds(2);

    private readonly List<IActorRef> _waiting = [];

    /// <summary>For good: what has ended now does not begin again.</summary>
    public bool IsClosing { get; private set; }

    /// <summary>Has other nodes lead, from now on. The answer comes once they do, as far as they can.</summary>
    public void HandOver(IActorRef asker)
    {
        availability.Leave();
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

    /// <summary>The other nodes hear of it before stores close, which may take long: what they had asked here they ask elsewhere at once.</summary>
    public void Close()
    {
        if (!IsClosing)
        {
            IsClosing = true;
            end.Stopped();
            availability.Close();
            neighbours.Leave();
            replicas.Stop();
        }
    }
}

/// <summary>The node actor to itself: the time to hand over has run out.</summary>
internal sealed record HandOverIsOver
{
    public static readonly HandOverIsOver Instance = new();
}
