using Akka.Actor;
using Akka.Remote;
using ShardedKv.Actors.AkkaAdapter;

namespace ShardedKv.Actors.Peers;

/// <summary>Tells the peer's node that this actor system has quarantined its own. Akka.Remote says so only when that connects again: an application that was paused, and replaced meanwhile, could
/// write through the store until then.</summary>
/// <param name="peerRoot">As in <see cref="PeerLinkOptions"/>.</param>
/// <param name="region">Of this node; refuses requests when it has to.</param>
internal sealed class RemotingQuarantine(ActorSystem system, string peerRoot, IActorRef region)
{
    private readonly Address _peer = ActorPath.Parse(peerRoot).Address;

    /// <summary>The number of the peer's actor system that this one takes nothing from any more; a new process there has another. Null: it has quarantined none.</summary>
    public long? Uid { get; private set; }

    /// <returns>False: it is about somebody else.</returns>
    public bool Take(QuarantinedEvent quarantined)
    {
        if (quarantined.Address != _peer)
        {
            return false;
        }

        Uid = RemoteSystems.UidOf(quarantined);
        return true;
    }

    /// <param name="uid">That the peer has quarantined.</param>
    public void Heard(long? uid)
    {
        if (uid is not null && uid == RemoteSystems.UidOf(system))
        {
            region.Tell(new ThisActorSystemQuarantinedEvent(((ExtendedActorSystem)system).Provider.DefaultAddress, _peer));
        }
    }
}
