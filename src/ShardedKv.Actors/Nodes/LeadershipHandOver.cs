using Akka.Actor;
using ShardedKv.Actors.Messages;
using ShardedKv.Engine.Network;

namespace ShardedKv.Actors.Nodes;

/// <summary>
/// Runs the first step of a node's shutdown, in which the node transfers its leaderships while it still serves. An
/// application's own shutdown steps run between this one and the closing of the replicas.
/// </summary>
internal sealed class LeadershipHandOver(ReplicaHost replicas, ITimerScheduler timers, SharedLinkMap network)
{
    // A transfer takes three round trips until the new leader is known, and there must be time for a second attempt.
    private const int HandOverRoundTrips = 10;

    // A transfer takes some tens of milliseconds; one that is lost is tried again after an election timeout.
    private static readonly TimeSpan HandOverMax = TimeSpan.FromSeconds(2);

    private readonly List<IActorRef> _waiting = [];

    /// <summary>
    /// Marks the node as stopping, so that its replicas transfer their leaderships. The asker gets its answer when no
    /// more transfers are expected, or after a timeout.
    /// </summary>
    public void HandOver(IActorRef asker)
    {
        replicas.Disks.AnnounceStopping();
        _waiting.Add(asker);
        timers.StartSingleTimer(
            HandOverIsOver.Instance, HandOverIsOver.Instance, network.Now.Fit(HandOverMax, HandOverRoundTrips));
        Check();
    }

    /// <summary>
    /// Answers the askers if the transfers are done. Call it when a replica reports or a peer changes.
    /// </summary>
    public void Check()
    {
        if (_waiting.Count > 0 && !replicas.IsHandingOver)
        {
            Answer();
        }
    }

    /// <summary>Answers the askers now, whether or not all leaderships have moved.</summary>
    public void Answer()
    {
        timers.Cancel(HandOverIsOver.Instance);
        _waiting.ForEach(asker => asker.Tell(HandedOver.Instance));
        _waiting.Clear();
    }
}

/// <summary>The timer message that tells the node actor that the time for leadership transfers has run out.</summary>
internal sealed record HandOverIsOver
{
    public static readonly HandOverIsOver Instance = new();
}
