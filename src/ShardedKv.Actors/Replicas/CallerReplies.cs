using Akka.Actor;
using ShardedKv.Actors.Messages;
using ShardedKv.Actors.Peers;
using ShardedKv.Core.Requests;

namespace ShardedKv.Actors.Replicas;

/// <summary>Replies that leave together: one message for each actor that has asked.</summary>
internal struct CallerReplies
{
    private Bundles<IActorRef, RequestReply> _bundles;

    /// <param name="caller">A client, and not the group itself.</param>
    public void Add(in Caller caller, KvReply reply) => _bundles.Add(caller.Actor!, new RequestReply(caller.Correlation, reply));

    public readonly void Send() => _bundles.ForEach(0, static (_, actor, replies) => actor.Tell(new Replies(replies)));
}
