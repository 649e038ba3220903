using Akka.Actor;
using ShardedKv.Actors.Messages;
using ShardedKv.Core.Life;
using ShardedKv.Core.Meta;
using ShardedKv.Engine.Replicas;

namespace ShardedKv.Actors.Replicas;

/// <summary>g0's state, from any replica of g0: one that does not lead has the leader name the index that its store must have reached.</summary>
/// <param name="Node">The node actor.</param>
internal sealed record MetaRead(ConfirmMeta Confirm, GroupStore Store, IActorRef Node) : StateQuestion(ReadMode.Forwarded)
{
    public override void Answer()
    {
        // Null before the cluster's first command: then there is nothing to tell yet.
        if (Store.Meta is { } state)
        {
            Node.Tell(new MetaConfirmed(Confirm, state));
        }
    }

    // Whoever wants it asks again, and maybe another node.
    public override void Refuse(StateNotConfirmed refusal, MetaState? meta)
    {
    }
}
