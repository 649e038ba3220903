using Akka.Actor;
using Akka.Event;
using ShardedKv.Actors.Replicas;
using ShardedKv.Engine.Drivers;
using ShardedKv.Engine.Meta;
using ShardedKv.Engine.Replicas;

namespace ShardedKv.Actors.Failover;

/// <summary>To the meta group's replica on this node. It answers with <see cref="VerdictsRead"/>.</summary>
internal sealed record ReadVerdicts(long Number) : IDeadLetterSuppression, INoSerializationVerificationNeeded;

/// <param name="State">Null if the replica does not lead.</param>
/// <param name="LeaderGap">As <see cref="Raft.ReplicaStatus.LeaderGapMilliseconds"/>.</param>
internal sealed record VerdictsRead(long Number, MetaState? State, long LeaderGap = 0)
    : IDeadLetterSuppression, INoSerializationVerificationNeeded;

/// <summary>A linearizable read of the meta group's state, which only its leader answers.</summary>
internal sealed record VerdictsQuestion(long Number, long LeaderGap, GroupStore Store, IActorRef Asker)
    : StateQuestion(ReadMode.Linearizable)
{
    public override void Answer() => Asker.Tell(new VerdictsRead(Number, Store.Meta, LeaderGap));

    public override void Refuse(StateNotConfirmed refusal, MetaState? meta) =>
        Asker.Tell(new VerdictsRead(Number, null));
}
