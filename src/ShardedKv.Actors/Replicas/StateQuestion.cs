using ShardedKv.Engine.Drivers;
using ShardedKv.Engine.Meta;
using ShardedKv.Engine.Replicas;

namespace ShardedKv.Actors.Replicas;

/// <summary>A request from within this node to read a replica's state. The replica's actor completes it by calling
/// either <see cref="Answer"/> or <see cref="Refuse"/>, once.</summary>
internal abstract record StateQuestion(ReadMode Mode) : StateRead(Mode)
{
    /// <summary>Called when the store holds every write that was acknowledged before the request.</summary>
    public abstract void Answer();

    /// <summary>Called when the read could not be confirmed.</summary>
    /// <param name="meta">The cluster's metadata as the replica knows it, or null if it has none yet.</param>
    public abstract void Refuse(StateNotConfirmed refusal, MetaState? meta);
}
