using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Groups;
using ShardedKv.Core.HandOff;
using ShardedKv.Core.Life;
using ShardedKv.Core.Meta;
using ShardedKv.Engine.HandOff;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Replicas;

/// <summary>Has the shards fetched that come to a group, while the replica here leads it: gives a <see cref="HandOffDriver"/> what it needs to know, and finds whom its questions go to.</summary>
/// <remarks>Pure: time comes in with each call, effects are taken with <see cref="TryNextEffect"/>. One caller at a time.</remarks>
internal sealed class HandOffCoordinator(HandOffOptions options)
{
    /// <summary>Without a request for this long, a group has no clients that a copy could hinder.</summary>
    private const long UseLasts = 200;

    private readonly HandOffDriver driver = new(options) { MeasuresDistance = true };
    private readonly SlowFollowers followers = new();

    // Null: another replica leads.
    private HandOffView? view;
    private MetaState? meta;
    private MonotonicTime? usedAt;

    /// <summary>How far the shards are that come here; nothing while another replica leads.</summary>
    public ImmutableArray<CopyProgress> Progress => view is null ? [] : driver.Progress;

    /// <summary>A client has asked the group for something.</summary>
    public void Used(MonotonicTime now) => usedAt = now;

    /// <summary>After everything that may have changed who leads, what is applied or what g0 says.</summary>
    /// <param name="shards">Of the newest applied entry; null: the group has none, or the replica does not lead.</param>
    /// <param name="known">Null: nothing is known of the cluster yet.</param>
    public void Look(HandOffView? shards, MetaState? known, MonotonicTime now)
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
            NoteUse(now);
            driver.KnowsBulkPieces = known.FeatureLevel >= FeatureLevels.BulkPieces;
            driver.Follow(shards, known.Planned, now);
        }
    }

    /// <param name="life">Half of what its proposals may take is left to clients.</param>
    public void Tick(ReplicaLife life, MonotonicTime now)
    {
        driver.RoomBytes = life.ProposalBytesMax / 2;
        driver.HasSlowFollower =
            driver.HasCopies && followers.AreWaitedFor(life.Status.Followers, life.IsFarBehind, now);
        if (view is not null)
        {
            NoteUse(now);
            driver.Tick(now);
        }
    }

    /// <summary>What a group was asked, or that it could not be asked.</summary>
    public void Answered(HandOffMessage answer, MonotonicTime now)
    {
        if (view is not null)
        {
            driver.Answered(answer, now);
        }
    }

    /// <param name="reply">Null: the command is not in the log, or its fate is not known.</param>
    public void Replied(HandOffCommand command, HandOffReply? reply, MonotonicTime now) => driver.Replied(command, reply, now);

    /// <summary>An <see cref="AskNode"/> or a <see cref="ProposeCommand"/>.</summary>
    public bool TryNextEffect(MonotonicTime now, [NotNullWhen(true)] out LifeEffect? effect)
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
                // The group went with all that it had.
                driver.Answered(new CollectAnswer(ask.Question.Shard, ask.Question.Number), now);
            }
            else if (meta!.Placements.GetValueOrDefault(ask.Group) is { Replicas: { IsEmpty: false } replicas })
            {
                effect = new AskNode(replicas[ask.Turn % replicas.Length].Node, ask.Group, ask.Question);
                return true;
            }
        }

        effect = null;
        return false;
    }

    private void NoteUse(MonotonicTime now) => driver.IsBesideClients = usedAt is { } used && now.Milliseconds - used.Milliseconds < UseLasts;
}

/// <summary>Send the question to the group's replica on that node; its answer comes by Answered, late, twice or never.</summary>
internal sealed record AskNode(NodeName Node, GroupId Group, HandOffMessage Question) : LifeEffect;

/// <summary>To the replica itself: propose the command; what becomes of it comes by Replied.</summary>
internal record ProposeCommand(HandOffCommand Command) : LifeEffect;
