using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using ShardedKv.Raft;
using ShardedKv.Raft.Messages;

namespace ShardedKv.Engine.Life;

/// <summary>Collects, in order, the effects that the components of a <see cref="ReplicaLife"/> emit. The caller drains
/// it after each input, so it only holds the effects of one input.</summary>
internal sealed class EffectQueue
{
    private readonly Queue<LifeEffect> effects = [];

    public void Emit(LifeEffect effect) => effects.Enqueue(effect);

    public void Send(ImmutableArray<Message> messages)
    {
        foreach (var message in messages)
        {
            Emit(new Send(message));
        }
    }

    public void Refuse(ImmutableArray<ProposalTag> tags, RefusalKind kind, ReplicaId? hint)
    {
        if (tags.Length > 0)
        {
            Emit(new RefuseProposals(tags, kind, hint));
        }
    }

    public void Refuse(ImmutableArray<ReadTag> tags, RefusalKind kind, ReplicaId? hint)
    {
        if (tags.Length > 0)
        {
            Emit(new RefuseReads(tags, kind, hint));
        }
    }

    public bool TryNext([NotNullWhen(true)] out LifeEffect? effect) => effects.TryDequeue(out effect);
}
