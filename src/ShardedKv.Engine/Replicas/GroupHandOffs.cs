using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using ShardedKv.Engine.HandOff;
using ShardedKv.Engine.Drivers;
using ShardedKv.Engine.Meta;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Replicas;

/// <summary>Runs both sides of a group's shard hand-offs at its leader. <see cref="HandOffCoordinator"/> fetches
/// incoming shards, and <see cref="ShardSource{TOrigin}"/> serves outgoing ones. All durable state of a hand-off is in
/// the logs of the two groups.</summary>
internal sealed class GroupHandOffs<TOrigin>(
    RaftDriver driver, GroupReplicaOptions options, Func<MonotonicTime, Slowdown> slowdownAt)
{
    private readonly HandOffCoordinator target = new(options.HandOffs, slowdownAt);
    private readonly ShardSource<TOrigin> source = new(driver, options.CopyIdleTimeout, slowdownAt);
    private readonly Dictionary<ProposalTag, ProposeCommand> proposed = [];
    private readonly Queue<DriverEffect> effects = [];

    /// <summary>The progress of the incoming shards.</summary>
    public ImmutableArray<CopyProgress> Progress => target.Progress;

    /// <inheritdoc cref="HandOffCoordinator.Reconcile"/>
    public void Reconcile(HandOffView? shards, MetaState? cluster, MonotonicTime now) =>
        target.Reconcile(shards, cluster, now);

    public void Tick(MonotonicTime now)
    {
        source.Tick(now);
        target.Tick(driver, now);
    }

    /// <param name="by">The group that sent the message.</param>
    public void Receive(TOrigin origin, GroupId by, HandOffMessage message, MonotonicTime now)
    {
        if (message is PullRows or PullChanges or CollectRequest)
        {
            Emit(source.HandleRequest(origin, by, message, now));
        }
        else
        {
            target.Answered(message, now);
        }
    }

    /// <summary>Call when a request could not be sent, because the node is unreachable or has no replica of the group.
    /// It is treated as a refusal, which is much faster than waiting for a timeout.</summary>
    public void NotSent(HandOffMessage question, MonotonicTime now) =>
        target.Answered(new PullRefused(question.Shard, question.Number, LogIndex.Zero, PullRefusal.NotLeader), now);

    /// <summary>Call when a <see cref="ReadShard{TOrigin}"/> has completed.</summary>
    public void ShardReadCompleted(HandOffMessage? answer, MonotonicTime now) =>
        Emit(source.ReadCompleted(answer, now));

    public void Proposed(ProposalTag tag, ProposeCommand proposal) => proposed.Add(tag, proposal);

    /// <summary>Handles the outcome of a hand-off command. Tags of other proposals are ignored.</summary>
    /// <param name="reply">The reply of the applied command, or null if it was refused or its outcome is
    /// unknown.</param>
    public void ProposalCompleted(ProposalTag tag, HandOffReply? reply, MonotonicTime now)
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

    /// <summary>Takes the next effect. The caller must propose a <see cref="ProposeCommand"/> in its own
    /// group.</summary>
    public bool TryNextEffect(MonotonicTime now, [NotNullWhen(true)] out DriverEffect? effect) =>
        effects.TryDequeue(out effect) || target.TryNextEffect(now, out effect);

    private void Emit(DriverEffect? effect)
    {
        if (effect is not null)
        {
            effects.Enqueue(effect);
        }
    }
}
