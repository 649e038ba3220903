using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using ShardedKv.Core.HandOff;
using ShardedKv.Core.Life;
using ShardedKv.Core.Meta;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Replicas;

/// <summary>A group's part in hand-offs, at the replica that leads it: fetches the shards that come (<see cref="HandOffCoordinator"/>) and answers for those that go
/// (<see cref="ShardSource{TOrigin}"/>). All that lasts stands in the logs of the two groups.</summary>
internal sealed class GroupHandOffs<TOrigin>(ReplicaLife life, GroupReplicaOptions options)
{
    private readonly HandOffCoordinator target = new(options.HandOffs);
    private readonly ShardSource<TOrigin> source = new(life, options.CopyPatience);
    private readonly Dictionary<ProposalTag, ProposeCommand> proposed = [];
    private readonly Queue<LifeEffect> effects = [];

    /// <summary>How far the shards are that come here.</summary>
    public ImmutableArray<CopyProgress> Progress => target.Progress;

    /// <summary>A client has asked the group for something.</summary>
    public void Used(MonotonicTime now) => target.Used(now);

    /// <summary>As <see cref="HandOffCoordinator.Look"/>.</summary>
    public void Look(HandOffView? shards, MetaState? cluster, MonotonicTime now) => target.Look(shards, cluster, now);

    public void Tick(MonotonicTime now)
    {
        source.Tick(now);
        target.Tick(life, now);
    }

    /// <param name="by">The group that has sent it.</param>
    public void Receive(TOrigin origin, GroupId by, HandOffMessage message, MonotonicTime now)
    {
        if (message is PullRows or PullChanges or CollectRequest)
        {
            Emit(source.Asked(origin, by, message, now));
        }
        else
        {
            target.Answered(message, now);
        }
    }

    /// <summary>The node that was to be asked has no replica of the group, or cannot be reached: as good as a refusal, and much sooner than a silence is noticed.</summary>
    public void NotSent(HandOffMessage question, MonotonicTime now) =>
        target.Answered(new PullRefused(question.Shard, question.Number, LogIndex.Zero, PullRefusal.NotLeader), now);

    /// <summary>Ends a <see cref="ReadShard{TOrigin}"/>.</summary>
    public void Read(HandOffMessage? answer, MonotonicTime now) => Emit(source.Read(answer, now));

    public void Proposed(ProposalTag tag, ProposeCommand proposal) => proposed.Add(tag, proposal);

    /// <summary>What became of a proposal; of other tags nothing follows.</summary>
    /// <param name="reply">Null: it is not in the log, or its fate is not known.</param>
    public void Ended(ProposalTag tag, HandOffReply? reply, MonotonicTime now)
    {
        if (!proposed.Remove(tag, out var proposal))
        {
            return;
        }

        if (proposal is ProposeCollect<TOrigin> order)
        {
            effects.Enqueue(source.Collected(order, reply, now));
            return;
        }

        if (reply is HandOffRefused { Reason: HandOffRefusal.HashDiffers })
        {
            effects.Enqueue(new CopyDiffers(proposal.Command.Shard));
        }

        target.Replied(proposal.Command, reply, now);
    }

    /// <summary>A <see cref="ProposeCommand"/> is for the group itself.</summary>
    public bool TryNextEffect(MonotonicTime now, [NotNullWhen(true)] out LifeEffect? effect) =>
        effects.TryDequeue(out effect) || target.TryNextEffect(now, out effect);

    private void Emit(LifeEffect? effect)
    {
        if (effect is not null)
        {
            effects.Enqueue(effect);
        }
    }
}
