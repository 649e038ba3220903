using Akka.Actor;
using ShardedKv.Actors.Messages;
using ShardedKv.Actors.Peers;
using ShardedKv.Core.Requests;

namespace ShardedKv.Actors.Replicas;

/// <summary>Collects replies, and sends them as one message for each requesting actor.</summary>
internal struct CallerReplies
{
    private Bundles<IActorRef, RequestReply> _bundles;

    /// <param name="caller">A client. It must have an actor, which the group's own commands do not.</param>
    public void Add(in Caller caller, KvReply reply) =>
        _bundles.Add(caller.Actor!, new RequestReply(caller.Correlation, reply));

    public readonly void Send() => _bundles.ForEach(0, static (_, actor, replies) => actor.Tell(new Replies(replies)));
}
