using System.Buffers.Binary;
using Akka.Actor;
using Akka.Event;
using ShardedKv.Actors.Messages;
using ShardedKv.Actors.Peers;
using ShardedKv.Core.Configurations;
using ShardedKv.Engine.Controller;
using ShardedKv.Raft;

namespace ShardedKv.Actors.Controller;

/// <summary>Tells leaders to hand over, here or on other nodes.</summary>
/// <param name="find">What runs this node's replica of a group.</param>
internal sealed class LeaderMoves(NodeName self, PeerTable peers, Func<GroupId, IActorRef?> find)
{
    private const int MessageBytes = sizeof(int) + sizeof(long);

    public static void Read(PeerMessage peerMessage, Func<GroupId, IActorRef?> find, ILoggingAdapter log)
    {
        if (peerMessage.Body.Length != MessageBytes)
        {
            log.Warning("A message of kind {0} from {1} has {2} bytes instead of {3}", peerMessage.Kind, peerMessage.Peer, peerMessage.Body.Length, MessageBytes);
            return;
        }

        var group = new GroupId(BinaryPrimitives.ReadInt32BigEndian(peerMessage.Body.Span));
        var to = new ReplicaId(BinaryPrimitives.ReadInt64BigEndian(peerMessage.Body.Span[sizeof(int)..]));
        find(group)?.Tell(new HandLeadershipTo(to), ActorRefs.NoSender);
    }

    public void Begin(LeaderMove move, NodeName leads)
    {
        if (leads == self)
        {
            find(move.Group)?.Tell(new HandLeadershipTo(move.To), ActorRefs.NoSender);
        }
        else
        {
            peers.Tell(leads, new PeerMessage(leads, PeerMessageKind.LeaderMove, Write(move.Group, move.To)));
        }
    }

    private static byte[] Write(GroupId group, ReplicaId to)
    {
        var bytes = new byte[MessageBytes];
        BinaryPrimitives.WriteInt32BigEndian(bytes, group.Value);
        BinaryPrimitives.WriteInt64BigEndian(bytes.AsSpan(sizeof(int)), to.Value);
        return bytes;
    }
}
