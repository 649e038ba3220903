using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using ShardedKv.Core.Bootstrap;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Integrity;
using ShardedKv.Core.Life;
using ShardedKv.Core.Meta;
using ShardedKv.Raft;
using ShardedKv.Storage;

namespace ShardedKv.Engine.Nodes;

/// <summary>Which replicas a node hosts, and what becomes of each: begun where g0 places it, begun again when its life has ended, removed when g0 places it no more. At most one of
/// a group.</summary>
/// <remarks>Pure but for what it asks <paramref name="disk"/>. One caller, who carries out what <see cref="TryNextEffect"/> gives after each input, in that order.</remarks>
/// <param name="self">This node, with the incarnation of its data directory.</param>
/// <param name="isUnsynced">A sync of the node's journal failed in an earlier run: no replica may begin from it. In this run, the journal fails who has to know.</param>
/// <param name="hasServer">As in <see cref="Restart"/>.</param>
/// <typeparam name="TActor">Runs a replica.</typeparam>
internal sealed class NodeReplicas<TActor>(NodeName self, IncarnationId incarnation, IReplicaRecords disk, bool isUnsynced, bool hasServer)
    where TActor : class
{
    /// <summary>Ticks only repeat what has failed. A node with more groups does that less often, to idle cheaply.
    /// </summary>
    private const int GroupsTidiedPerTick = 64;

    private readonly HashSet<GroupId> removing = [];
    private readonly Queue<HostingEffect> effects = [];
    private readonly Queue<Placement> placed = [];
    private MetaState? meta;
    private BootstrapRecord? entered;
    private bool isStopping;
    private int untidyTicks;

    /// <summary>The replicas that the node hosts now.</summary>
    public LocalReplicas<TActor> Replicas { get; } = new();

    /// <summary>The replicas that run over stores of their own; none any more while the node stops.</summary>
    public IEnumerable<LocalReplica<TActor>> Whole => isStopping ? [] : Replicas.All.Where(replica => replica.IsWhole);

    /// <summary>The node is in the cluster of this record: it hosts its replica of g0, if it founds it.</summary>
    public void Enter(BootstrapRecord record)
    {
        entered = record;
        if (record.Find(self) is { } own && own.Incarnation == incarnation)
        {
            Host(
                new HostedReplica(MetaState.MetaGroup, own.Replica, record.Voters()),
                record.Members.ToImmutableSortedDictionary(member => member.Replica, member => member.Name),
                own == record.Members[0]);
        }
    }

    /// <summary>Hosts what g0 places here, and removes what it places no more.</summary>
    public void Follow(MetaState newest)
    {
        meta = newest;
        foreach (var placement in newest.Placements.Values)
        {
            Replicas.Find(placement.Group)?.Follow(placement);
        }

        Tidy();
    }

    /// <summary>Now and then: what the disk or a journal has refused is tried again.</summary>
    public void Tick()
    {
        if (meta is null && entered is not null)
        {
            Enter(entered);
        }

        if (++untidyTicks * GroupsTidiedPerTick >= (meta?.Placements.Count ?? 0))
        {
            Tidy();
        }
    }

    /// <summary>The disk has done <see cref="HostingEffect.Record"/>. Not told when it has refused.</summary>
    public void Recorded(HostingEffect.Record done)
    {
        var replica = new LocalReplica<TActor>(done.Hosted, done.Nodes);
        Replicas.Add(replica);
        if (isUnsynced)
        {
            replica.Stopped = new ReplicaStopped(
                replica.Group, replica.Replica, LifeEnd.JournalNotSynced,
                "a sync of its journal failed before this node was last restarted");
            effects.Enqueue(new HostingEffect.TellHosted());
            GoOn(replica, replica.Stopped);
        }
        else
        {
            Begin(replica, done.CampaignsFirst);
        }
    }

    /// <summary>A life has begun.</summary>
    public void Begun(GroupId group, TActor actor)
    {
        Replicas.Find(group)!.Actor = actor;
        effects.Enqueue(new HostingEffect.TellHosted());
    }

    /// <summary>The pause of <see cref="HostingEffect.BeginLater"/> is over.</summary>
    public void RestartDue(GroupId group)
    {
        if (!isStopping && Replicas.Find(group) is { Actor: null } replica)
        {
            replica.Restarts++;
            Begin(replica, campaignsFirst: false);
        }
    }

    /// <returns>True: the replica has become its group's leader.</returns>
    public bool Reported(ReplicaReport report)
    {
        if (Replicas.Find(report.Group) is not { } replica)
        {
            return false;
        }

        var (led, hasBegun) = (replica.Leads, replica.Report is null);
        (replica.Report, replica.ReportedInLife) = (report, replica.Lives);
        if (hasBegun)
        {
            effects.Enqueue(new HostingEffect.TellHosted());
        }

        if (report.Status.Leader is not null)
        {
            replica.Restarts = 0;
        }

        return replica.Leads && !led;
    }

    /// <summary>A replica says why its life ends; <see cref="Ended"/> follows.</summary>
    public void Stopped(ReplicaStopped stopped)
    {
        if (Replicas.Find(stopped.Group) is { } replica)
        {
            replica.Stopped ??= stopped;
        }
    }

    /// <summary>A majority has another state than the replica here.</summary>
    public void Withdraw(GroupId group, StateVerdict.SelfDiffers differs) => Withdraw(
        group,
        $"its state at {differs.At} differs from that of the majority "
        + $"({string.Join(", ", differs.Agreeing)}) in {string.Join(", ", differs.Sections)}");

    /// <summary>The replica's store is not what its log made it, and must serve no more.</summary>
    public void Withdraw(GroupId group, string reason)
    {
        if (Replicas.Find(group) is { Actor: { } actor } replica)
        {
            replica.Stopped ??= new ReplicaStopped(group, replica.Replica, LifeEnd.StateDiffers, reason);
            effects.Enqueue(new HostingEffect.Stop<TActor>(actor));
        }
    }

    /// <summary>What ran a replica has stopped.</summary>
    /// <returns>The replica's group; null: it ran none.</returns>
    public GroupId? Ended(TActor actor)
    {
        if (Replicas.All.FirstOrDefault(replica => actor.Equals(replica.Actor)) is not { } ended)
        {
            return null;
        }

        ended.Actor = null;
        ended.Stopped ??= new ReplicaStopped(
            ended.Group, ended.Replica, LifeEnd.Broken, "it failed; see the node's log");
        if (ended.IsLeaving)
        {
            Replicas.Remove(ended.Group);
            effects.Enqueue(new HostingEffect.TellHosted());
            Tidy();
        }
        else if (!isStopping)
        {
            effects.Enqueue(new HostingEffect.TellHosted());
            if (ended.Withdrawn is null)
            {
                GoOn(ended, ended.Stopped);
            }
            else
            {
                // Its store was fetched, or the fetch is begun again.
                effects.Enqueue(new HostingEffect.BeginLater(ended.Group, ended.Replica, Restart.PauseMin, null));
            }
        }

        return ended.Group;
    }

    /// <summary>The disk has done <see cref="HostingEffect.WithdrawStore"/>, or has refused.</summary>
    /// <param name="isMarked">False: it is marked at the next end. Until then the same store is found wanting again.</param>
    public void StoreWithdrawn(HostedReplica hosted, bool isMarked) =>
        effects.Enqueue(new HostingEffect.BeginLater(hosted.Group, hosted.Replica, isMarked ? Restart.PauseMin : Restart.PauseMax, null));

    /// <summary>The journal of a removed replica is gone, or could not be marked or deleted.</summary>
    /// <param name="isGone">False: it waits for the next <see cref="Tick"/>. Tried again at once, a journal that has stopped would be asked without a pause.</param>
    public void JournalRemoved(GroupId group, ReplicaId replica, bool isGone)
    {
        removing.Remove(group);
        if (isGone)
        {
            effects.Enqueue(new HostingEffect.Remove(group, replica));
        }
    }

    /// <summary>The disk has done <see cref="HostingEffect.Remove"/>. Not told when it has refused: that, too, waits for the next <see cref="Tick"/>.</summary>
    public void Removed() => Tidy();

    /// <summary>The node ends, or must serve no more: for good.</summary>
    public void Stop()
    {
        isStopping = true;
        foreach (var actor in Replicas.Actors)
        {
            effects.Enqueue(new HostingEffect.Stop<TActor>(actor));
        }
    }

    public bool TryNextEffect([NotNullWhen(true)] out HostingEffect? effect)
    {
        // One after the other: what is recorded begins before the next is recorded.
        while (effects.Count == 0 && placed.TryDequeue(out var placement))
        {
            HostOwn(placement);
        }

        return effects.TryDequeue(out effect);
    }

    private void Tidy()
    {
        placed.Clear();
        untidyTicks = 0;
        if (meta is null || isStopping)
        {
            return;
        }

        foreach (var hosted in disk.Replicas.Where(hosted => IsMarkedLeaving(hosted) || ReplicaRemovals.IsOver(meta, hosted)).ToList())
        {
            Part(hosted);
        }

        foreach (var placement in meta.Placements.Values)
        {
            placed.Enqueue(placement);
        }
    }

    /// <summary>A replica is marked only after it has stopped, so the disk is not asked about those that run.</summary>
    private bool IsMarkedLeaving(HostedReplica hosted) =>
        Replicas.Find(hosted.Group)?.Actor is null && disk.IsLeaving(hosted);

    /// <summary>Ends what nobody needs any more, as far as it can be ended now.</summary>
    private void Part(HostedReplica hosted)
    {
        if (Replicas.Find(hosted.Group) is { Actor: { } actor } replica)
        {
            replica.IsLeaving = true;
            effects.Enqueue(new HostingEffect.Stop<TActor>(actor));
            return;
        }

        Replicas.Remove(hosted.Group);
        if (removing.Add(hosted.Group))
        {
            effects.Enqueue(new HostingEffect.RemoveJournal(hosted));
        }
    }

    private void HostOwn(Placement placement)
    {
        if (Replicas.Find(placement.Group) is null
            && placement.Hosted.FirstOrDefault(placed => placed.Node == self && placed.Incarnation == incarnation) is { } own)
        {
            // Also one that comes later begins with the founders: its log tells it how the members have changed since.
            Host(
                new HostedReplica(placement.Group, own.Replica, Membership.Of(placement.Founders)),
                placement.Hosted.ToImmutableSortedDictionary(placed => placed.Replica, placed => placed.Node),
                own.Replica == placement.Founders[0]);
        }
    }

    private void Host(HostedReplica hosted, ImmutableSortedDictionary<ReplicaId, NodeName> nodes, bool campaignsFirst)
    {
        if (isStopping || Replicas.Find(hosted.Group) is not null || !Tombstone.Allows(hosted.Replica, disk.Tombstone(hosted.Group)))
        {
            return;
        }

        // Where something is left of a replica that was here before, the next one waits.
        var known = disk.Replicas.FirstOrDefault(known => known.Group == hosted.Group);
        if (known is null || (known.Replica == hosted.Replica && !disk.IsLeaving(known)))
        {
            effects.Enqueue(new HostingEffect.Record(hosted, known ?? hosted, nodes, campaignsFirst, MayWait: meta is not null));
        }
    }

    private void Begin(LocalReplica<TActor> replica, bool campaignsFirst)
    {
        replica.Lives++;
        replica.Stopped = null;
        replica.Withdrawn = disk.WithdrawnFor(replica.Hosted);
        effects.Enqueue(new HostingEffect.Begin(replica.Group, campaignsFirst));
    }

    private void GoOn(LocalReplica<TActor> replica, ReplicaStopped stopped)
    {
        if (stopped.End == LifeEnd.JournalNotSynced)
        {
            effects.Enqueue(new HostingEffect.MarkUnsynced());
        }

        effects.Enqueue(Restart.After(stopped.End, replica.Restarts, replica.IsAlone, hasServer) switch
        {
            Restart.Later later => new HostingEffect.BeginLater(replica.Group, replica.Replica, later.Pause, stopped.Reason),
            Restart.Repair repair => new HostingEffect.StayDown(replica.Group, replica.Replica, stopped.Reason, repair.Remedy),
            Restart.FetchStore => new HostingEffect.WithdrawStore(replica.Hosted, stopped.Reason),
            _ => throw new InvalidOperationException("unhandled kind of restart"),
        });
    }
}
