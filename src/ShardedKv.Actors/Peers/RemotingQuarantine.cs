using Akka.Actor;
using Akka.Remote;
using ShardedKv.Actors.AkkaAdapter;

namespace ShardedKv.Actors.Peers;

/// <summary>
/// Uses hellos to tell the peer that this actor system has quarantined the peer's, and handles the same news from the
/// peer.
/// </summary>
/// <remarks>
/// Akka.Remote reports a quarantine only when the quarantined system reconnects. Until then, an application that was
/// paused and has been replaced could still write through the store.
/// </remarks>
/// <param name="peerRoot">The full path of the peer's node actor.</param>
/// <param name="region">This node's region, which is told when the peer has quarantined this actor system.</param>
internal sealed class RemotingQuarantine(ActorSystem system, string peerRoot, IActorRef region)
{
    private readonly Address _peer = ActorPath.Parse(peerRoot).Address;

    /// <summary>
    /// The UID of the peer's actor system that this one has quarantined, or null if there is none. A new process at the
    /// same address has a different UID.
    /// </summary>
    public long? Uid { get; private set; }

    /// <returns>False if the event is about another address.</returns>
    public bool Handle(QuarantinedEvent quarantined)
    {
        if (quarantined.Address != _peer)
        {
            return false;
        }

        Uid = RemoteSystems.UidOf(quarantined);
        return true;
    }

    /// <summary>Tells the region if the peer's hello says that it has quarantined this actor system.</summary>
    /// <param name="uid">The UID that the peer has quarantined, or null.</param>
    public void HandlePeerQuarantine(long? uid)
    {
        if (uid is not null && uid == RemoteSystems.UidOf(system))
        {
            region.Tell(new ThisActorSystemQuarantinedEvent(
                ((ExtendedActorSystem)system).Provider.DefaultAddress, _peer));
        }
    }
}
