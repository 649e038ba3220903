using Akka.Actor;
using ShardedKv.Actors.Messages;
using ShardedKv.Engine.Drivers;
using ShardedKv.Engine.Meta;
using ShardedKv.Engine.Replicas;

namespace ShardedKv.Actors.Replicas;

/// <summary>Reads the cluster's metadata linearizably at any replica of the meta group. A replica that does not lead
/// asks the leader for the index that its store must reach first.</summary>
/// <param name="Node">The node actor.</param>
internal sealed record MetaRead(ConfirmMeta Confirm, GroupStore Store, IActorRef Node)
    : StateQuestion(ReadMode.Forwarded)
{
    public override void Answer()
    {
        // The state is null until the cluster's first command, and there is nothing to report until then.
        if (Store.Meta is { } state)
        {
            Node.Tell(new MetaConfirmed(Confirm, state));
        }
    }

    // A refusal needs no reply, because the requester retries, possibly at another node.
    public override void Refuse(StateNotConfirmed refusal, MetaState? meta)
    {
    }
}
