using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using ShardedKv.Core.Configurations;
using ShardedKv.Engine.HandOff;
using ShardedKv.Engine.Drivers;
using ShardedKv.Engine.Meta;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Replicas;

/// <summary>Fetches a group's incoming shards while this replica leads. It feeds a <see cref="HandOffDriver"/> with the
/// current state, and picks the node for each of the driver's requests.</summary>
/// <remarks>It does no I/O, reads no clock and is not thread-safe. The caller drains <see cref="TryNextEffect"/> after
/// each input.</remarks>
/// <param name="slowdownAt">Tells how much the copies slow this group's clients down.</param>
internal sealed class HandOffCoordinator(HandOffOptions options, Func<MonotonicTime, Slowdown> slowdownAt)
{
    private readonly HandOffDriver driver = new(options) { MeasuresDistance = true };
    private readonly SlowFollowers followers = new();

    // Null while this replica does not drive the hand-offs, usually because it does not lead.
    private HandOffView? view;
    private MetaState? meta;

    /// <summary>The progress of the incoming shards. Empty unless this replica leads.</summary>
    public ImmutableArray<CopyProgress> Progress => view is null ? [] : driver.Progress;

    /// <summary>Starts, updates or abandons the fetches. Call after every input that may change the leader, the applied
    /// state or the cluster's metadata.</summary>
    /// <param name="shards">The state of the group's shards after the newest applied entry. Null abandons all fetches,
    /// as when the replica does not lead.</param>
    /// <param name="known">The cluster's metadata, or null if none has arrived yet.</param>
    public void Reconcile(HandOffView? shards, MetaState? known, MonotonicTime now)
    {
        if (shards is null || known is null)
        {
            if (view is not null)
            {
                view = null;
                driver.Lost();
            }
        }
        else if (!ReferenceEquals(shards, view) || !ReferenceEquals(known, meta))
        {
            (view, meta) = (shards, known);
            driver.Slowdown = slowdownAt(now);
            driver.Update(shards, known.Planned, now);
        }
    }

    /// <param name="raftDriver">The replica. Copies may use half of its limit on proposal bytes, which leaves the other
    /// half to clients.</param>
    public void Tick(RaftDriver raftDriver, MonotonicTime now)
    {
        driver.MemoryBudgetBytes = raftDriver.ProposalBytesMax / 2;
        driver.HasFullDisks = !raftDriver.WithoutSpace.IsEmpty;
        driver.HasSlowFollower =
            driver.HasCopies && followers.AreWaitedFor(raftDriver.Status.Followers, raftDriver.IsFarBehind, now);
        if (view is not null)
        {
            driver.Slowdown = slowdownAt(now);
            driver.Tick(now);
        }
    }

    /// <summary>Handles another group's answer, or the refusal that stands for a request that could not be
    /// sent.</summary>
    public void Answered(HandOffMessage answer, MonotonicTime now)
    {
        if (view is not null)
        {
            driver.Answered(answer, now);
        }
    }

    /// <param name="reply">The reply of the applied command, or null if it was refused or its outcome is
    /// unknown.</param>
    public void Replied(HandOffCommand command, HandOffReply? reply, MonotonicTime now) =>
        driver.Replied(command, reply, now);

    /// <summary>Takes the next effect, which is an <see cref="AskNode"/> or a <see cref="ProposeCommand"/>.</summary>
    public bool TryNextEffect(MonotonicTime now, [NotNullWhen(true)] out DriverEffect? effect)
    {
        while (driver.TryNextEffect(out var next))
        {
            if (next is ProposeHandOff propose)
            {
                effect = new ProposeCommand(propose.Command);
                return true;
            }

            var ask = (AskGroup)next;
            if (ask.Question is CollectRequest && meta!.IsDissolved(ask.Group))
            {
                // The source group has been dissolved with all its data, so nothing is left to collect.
                driver.Answered(new CollectAnswer(ask.Question.Shard, ask.Question.Number), now);
            }
            else if (meta!.Placements.GetValueOrDefault(ask.Group) is { Replicas: { IsEmpty: false } replicas })
            {
                effect = new AskNode(replicas[ask.ReplicaCounter % replicas.Length].Node, ask.Group, ask.Question);
                return true;
            }
        }

        effect = null;
        return false;
    }
}

/// <summary>Send the request to the group's replica on that node. The answer may arrive late, twice or never.</summary>
internal sealed record AskNode(NodeName Node, GroupId Group, HandOffMessage Question) : DriverEffect;

/// <summary>Propose the hand-off command in this replica's own group. <see cref="GroupReplica{TOrigin}"/> handles this
/// effect itself.</summary>
internal record ProposeCommand(HandOffCommand Command) : DriverEffect;
