using Akka.Actor;
using ShardedKv.Actors.Peers;
using ShardedKv.Core.Configurations;
using ShardedKv.Engine.Nodes;

namespace ShardedKv.Actors.HandOff;

/// <summary>The node actor's part in hand-offs: it knows where other groups' replicas are reached.</summary>
internal static class HandOffSender
{
    /// <param name="sender">The replica that asks; told when its question has not left.</param>
    public static void Pass(SendHandOffTo handOff, NodeName self, LocalReplicas<IActorRef> replicas, PeerTable peers, IActorRef sender)
    {
        var receiver = handOff.Node == self ? replicas.Find(handOff.Sent.To)?.Actor : peers.LinkThatIsUp(handOff.Node);
        if (receiver is null)
        {
            sender.Tell(new HandOffNotSent(handOff.Question));
        }
        else
        {
            receiver.Tell(handOff.Sent, sender);
        }
    }
}
