using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using ShardedKv.Raft;
using ShardedKv.Raft.Messages;

namespace ShardedKv.Engine.Drivers;

/// <summary>Collects, in order, the effects that the components of a <see cref="RaftDriver"/> emit. The caller drains
/// it after each input, so it only holds the effects of one input.</summary>
internal sealed class EffectQueue
{
    private readonly Queue<DriverEffect> effects = [];

    public void Emit(DriverEffect effect) => effects.Enqueue(effect);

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

    public bool TryNext([NotNullWhen(true)] out DriverEffect? effect) => effects.TryDequeue(out effect);
}
