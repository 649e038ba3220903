using Akka.Actor;
using Akka.Event;
using ShardedKv.Actors.Replicas;
using ShardedKv.Core.Life;
using ShardedKv.Core.Meta;
using ShardedKv.Core.Replicas;

namespace ShardedKv.Actors.Failover;

/// <summary>To the meta group's replica on this node. It answers with <see cref="VerdictsRead"/>.</summary>
internal sealed record ReadVerdicts(long Number) : IDeadLetterSuppression, INoSerializationVerificationNeeded;

/// <param name="State">Null if the replica does not lead.</param>
internal sealed record VerdictsRead(long Number, MetaState? State) : IDeadLetterSuppression, INoSerializationVerificationNeeded;

/// <summary>A linearizable read of the meta group's state, which only its leader answers.</summary>
internal sealed record VerdictsQuestion(long Number, GroupStore Store, IActorRef Asker) : StateQuestion(ReadMode.Linearizable)
{
    public override void Answer() => Asker.Tell(new VerdictsRead(Number, Store.Meta));

    public override void Refuse(StateNotConfirmed refusal, MetaState? meta) => Asker.Tell(new VerdictsRead(Number, null));
}
