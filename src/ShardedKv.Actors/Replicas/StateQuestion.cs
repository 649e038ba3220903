using ShardedKv.Core.Life;
using ShardedKv.Core.Meta;
using ShardedKv.Engine.Replicas;

namespace ShardedKv.Actors.Replicas;

/// <summary>What somebody on this node wants to know of a replica's state. It ends by one call, on the replica's thread.</summary>
internal abstract record StateQuestion(ReadMode Mode) : StateRead(Mode)
{
    /// <summary>The store lacks nothing that was acknowledged before the question.</summary>
    public abstract void Answer();

    /// <param name="meta">As the replica knows it.</param>
    public abstract void Refuse(StateNotConfirmed refusal, MetaState? meta);
}
