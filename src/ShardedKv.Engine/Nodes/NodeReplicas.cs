using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using ShardedKv.Core.Configurations;
using ShardedKv.Engine.Bootstrap;
using ShardedKv.Engine.Integrity;
using ShardedKv.Engine.Drivers;
using ShardedKv.Engine.Meta;
using ShardedKv.Raft;
using ShardedKv.Raft.Memberships;

namespace ShardedKv.Engine.Nodes;

/// <summary>
/// Supervises a node's replicas. It starts those that the meta group places on this node, restarts those that fail, and
/// removes those that are no longer placed here.
/// </summary>
/// <remarks>
/// <para>A node hosts at most one replica of each group. A new replica waits until the group's previous one is
/// completely removed, and a tombstone keeps a removed replica from starting again. After <see cref="Stop"/>, no
/// replica is created or restarted.</para>
/// <para>A start takes two steps, each an effect that the caller answers: <see cref="HostingEffect.Record"/> with
/// <see cref="Recorded"/>, and <see cref="HostingEffect.Begin"/> with <see cref="Started"/>. When a replica's actor
/// terminates, the caller calls <see cref="Ended"/>, and <see cref="Restart"/> decides whether the replica restarts
/// after a pause, fetches a new store, or stays down. A removal takes three steps: stop the actor
/// (<see cref="Ended"/>), delete the journal (<see cref="JournalRemoved"/>), and delete the rest
/// (<see cref="Removed"/>). <see cref="Tick"/> retries a creation or removal that failed on disk.</para>
/// <para>The class only reads <paramref name="disk"/>, does no other I/O, and is not thread-safe. All calls come from
/// the node actor. After each input, the caller takes the effects from <see cref="TryNextEffect"/> and performs each
/// one before it takes the next.</para>
/// </remarks>
/// <param name="self">This node's name.</param>
/// <param name="isUnsynced">True if an fsync of the node's journal failed in an earlier run, so no replica may start
/// from it. If an fsync fails in this run, the journal itself fails the replicas that use it.</param>
/// <param name="hasServer">True if a database server holds the journal, which shortens the restart backoff.</param>
/// <typeparam name="TActor">The handle of the actor that runs a replica.</typeparam>
internal sealed class NodeReplicas<TActor>(
    NodeName self, DirectoryId incarnation, IReplicaRecords disk, bool isUnsynced, bool hasServer)
    where TActor : class
{
    /// <summary>
    /// A tick only retries what has failed. A node with more groups than this reconciles on fewer ticks, to stay cheap
    /// while idle.
    /// </summary>
    private const int GroupsReconciledPerTick = 64;

    private readonly HashSet<GroupId> removing = [];
    private readonly Queue<HostingEffect> effects = [];
    private readonly Queue<Placement> placed = [];
    private MetaState? meta;
    private BootstrapRecord? entered;
    private bool isStopping;
    private bool isHeld;
    private int ticksSinceReconcile;

    /// <summary>The replicas that the node hosts now.</summary>
    public LocalReplicas<TActor> Replicas { get; } = new();

    /// <summary>The replicas that are running on their own stores. Empty once the node is stopping.</summary>
    public IEnumerable<LocalReplica<TActor>> RunningOnOwnStores =>
        isStopping ? [] : Replicas.All.Where(replica => replica.IsRunningOnOwnStore);

    /// <summary>
    /// Call when the node has entered a cluster. If the record lists this node, it starts its founding replica of the
    /// meta group.
    /// </summary>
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

    /// <summary>
    /// Applies a new state: starts the replicas that it places on this node, and removes those that it no longer
    /// places.
    /// </summary>
    public void Apply(MetaState newest)
    {
        meta = newest;
        foreach (var placement in newest.Placements.Values)
        {
            Replicas.Find(placement.Group)?.ApplyPlacement(placement);
        }

        Reconcile();
    }

    /// <summary>While the replicas are held, none is started or removed.</summary>
    public void SetHeld(bool value)
    {
        (var wasHeld, isHeld) = (isHeld, value);
        if (wasHeld && !isHeld && entered is not null)
        {
            Enter(entered);
            Reconcile();
        }
    }

    /// <summary>Retries the creations and removals that failed on disk. Call it periodically.</summary>
    public void Tick()
    {
        if (meta is null && entered is not null)
        {
            Enter(entered);
        }

        if (++ticksSinceReconcile * GroupsReconciledPerTick >= (meta?.Placements.Count ?? 0))
        {
            Reconcile();
        }
    }

    /// <summary>Call when <see cref="HostingEffect.Record"/> has succeeded. Do not call it after a failure.</summary>
    public void Recorded(HostingEffect.Record done)
    {
        var replica = new LocalReplica<TActor>(done.Hosted, done.Nodes);
        Replicas.Add(replica);
        if (isUnsynced)
        {
            replica.Stopped = new ReplicaStopped(
                replica.Group, replica.Replica, StopCause.JournalNotSynced,
                "a sync of its journal failed before this node was last restarted");
            effects.Enqueue(new HostingEffect.TellHosted());
            HandleFailure(replica, replica.Stopped);
        }
        else
        {
            Start(replica, done.CampaignsFirst);
        }
    }

    /// <summary>Call with the actor that was started for <see cref="HostingEffect.Begin"/>.</summary>
    public void Started(GroupId group, TActor actor)
    {
        Replicas.Find(group)!.Actor = actor;
        effects.Enqueue(new HostingEffect.TellHosted());
    }

    /// <summary>Call when the pause of <see cref="HostingEffect.BeginLater"/> is over.</summary>
    public void RestartDue(GroupId group)
    {
        if (!isStopping && Replicas.Find(group) is { Actor: null } replica)
        {
            replica.Restarts++;
            Start(replica, campaignsFirst: false);
        }
    }

    /// <summary>Stores a replica's report, and resets its restart backoff if it knows a leader.</summary>
    /// <returns>True if the replica has just become its group's leader.</returns>
    public bool Reported(ReplicaReport report)
    {
        if (Replicas.Find(report.Group) is not { } replica)
        {
            return false;
        }

        var (led, hasBegun) = (replica.Leads, replica.Report is null);
        (replica.Report, replica.StartCountAtReport) = (report, replica.StartCount);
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

    /// <summary>
    /// Records why a replica is stopping. The first reason is kept. A call of <see cref="Ended"/> follows.
    /// </summary>
    public void Stopped(ReplicaStopped stopped)
    {
        if (Replicas.Find(stopped.Group) is { } replica)
        {
            replica.Stopped ??= stopped;
        }
    }

    /// <summary>Withdraws the replica's store because its state differs from that of a majority of its group.</summary>
    public void Withdraw(GroupId group, HashComparison.SelfDiffers differs) => Withdraw(
        group,
        $"its state at {differs.At} differs from that of the majority "
        + $"({string.Join(", ", differs.Agreeing)}) in {string.Join(", ", differs.Sections)}");

    /// <summary>Stops a replica whose store does not match its log, and so must no longer serve.</summary>
    public void Withdraw(GroupId group, string reason)
    {
        if (Replicas.Find(group) is { Actor: { } actor } replica)
        {
            replica.Stopped ??= new ReplicaStopped(group, replica.Replica, StopCause.StateDiffers, reason);
            effects.Enqueue(new HostingEffect.Stop<TActor>(actor));
        }
    }

    /// <summary>Call when an actor has terminated. Its replica is then removed, restarted or left down.</summary>
    /// <returns>The replica's group, or null if the actor ran no replica.</returns>
    public GroupId? Ended(TActor actor)
    {
        if (Replicas.All.FirstOrDefault(replica => actor.Equals(replica.Actor)) is not { } ended)
        {
            return null;
        }

        ended.Actor = null;
        ended.Stopped ??= new ReplicaStopped(
            ended.Group, ended.Replica, StopCause.Broken, "it failed; see the node's log");
        if (ended.IsLeaving)
        {
            Replicas.Remove(ended.Group);
            effects.Enqueue(new HostingEffect.TellHosted());
            Reconcile();
        }
        else if (!isStopping)
        {
            effects.Enqueue(new HostingEffect.TellHosted());
            if (ended.WithdrawalReason is null)
            {
                HandleFailure(ended, ended.Stopped);
            }
            else
            {
                // The actor was fetching a store. The next start either uses the new store or repeats the fetch.
                effects.Enqueue(new HostingEffect.BeginLater(ended.Group, ended.Replica, Restart.PauseMin, null));
            }
        }

        return ended.Group;
    }

    /// <summary>Call after <see cref="HostingEffect.WithdrawStore"/>, whether or not it succeeded.</summary>
    /// <param name="isMarked">False if the mark could not be written. The replica then restarts on the same store after
    /// the longest pause, and the mark is tried again when it next fails.</param>
    public void StoreWithdrawn(HostedReplica hosted, bool isMarked) =>
        effects.Enqueue(new HostingEffect.BeginLater(
            hosted.Group, hosted.Replica, isMarked ? Restart.PauseMin : Restart.PauseMax, null));

    /// <summary>Call after <see cref="HostingEffect.RemoveJournal"/>, whether or not it succeeded.</summary>
    /// <param name="isGone">False if the replica could not be marked or its journal could not be deleted. The retry
    /// waits for a <see cref="Tick"/>, because immediate retries against a stopped journal would be a busy
    /// loop.</param>
    public void JournalRemoved(GroupId group, ReplicaId replica, bool isGone)
    {
        removing.Remove(group);
        if (isGone)
        {
            effects.Enqueue(new HostingEffect.Remove(group, replica));
        }
    }

    /// <summary>
    /// Call when <see cref="HostingEffect.Remove"/> has succeeded. Do not call it after a failure, which a later
    /// <see cref="Tick"/> retries.
    /// </summary>
    public void Removed() => Reconcile();

    /// <summary>Stops all replicas for good, because the node is shutting down or must no longer serve.</summary>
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
        // Placements are handled one at a time, so that each replica starts before the next one is recorded.
        while (effects.Count == 0 && placed.TryDequeue(out var placement))
        {
            HostOwn(placement);
        }

        return effects.TryDequeue(out effect);
    }

    /// <summary>
    /// Reconciles the disk with the current state: begins to remove obsolete replicas, and queues every placement for
    /// <see cref="TryNextEffect"/> to check for a replica to start.
    /// </summary>
    private void Reconcile()
    {
        placed.Clear();
        ticksSinceReconcile = 0;
        if (meta is null || isStopping || isHeld)
        {
            return;
        }

        foreach (var hosted in disk.Replicas
            .Where(hosted => IsMarkedLeaving(hosted) || ReplicaRemovals.IsObsolete(meta, hosted)).ToList())
        {
            ContinueRemoval(hosted);
        }

        foreach (var placement in meta.Placements.Values)
        {
            placed.Enqueue(placement);
        }
    }

    /// <summary>A replica is marked only after it has stopped, so the disk is not asked about those that run.</summary>
    private bool IsMarkedLeaving(HostedReplica hosted) =>
        Replicas.Find(hosted.Group)?.Actor is null && disk.IsLeaving(hosted);

    /// <summary>
    /// Takes the next step in removing a replica: stops its actor if it runs, and otherwise deletes its journal.
    /// </summary>
    private void ContinueRemoval(HostedReplica hosted)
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
            && placement.Hosted.FirstOrDefault(placed => placed.Node == self && placed.Incarnation == incarnation)
                is { } own)
        {
            // A replica that is added later also starts with the founding membership. Its log then tells it how the
            // membership has changed.
            Host(
                new HostedReplica(placement.Group, own.Replica, Membership.Of(placement.Founders)),
                placement.Hosted.ToImmutableSortedDictionary(placed => placed.Replica, placed => placed.Node),
                own.Replica == placement.Founders[0]);
        }
    }

    private void Host(HostedReplica hosted, ImmutableSortedDictionary<ReplicaId, NodeName> nodes, bool campaignsFirst)
    {
        if (isStopping || isHeld || Replicas.Find(hosted.Group) is not null
            || !Tombstone.Allows(hosted.Replica, disk.Tombstone(hosted.Group)))
        {
            return;
        }

        // If files of the group's previous replica remain, the new replica waits until they are removed.
        var known = disk.Replicas.FirstOrDefault(known => known.Group == hosted.Group);
        if (known is null || (known.Replica == hosted.Replica && !disk.IsLeaving(known)))
        {
            effects.Enqueue(new HostingEffect.Record(
                hosted, known ?? hosted, nodes, campaignsFirst, MayWait: meta is not null));
        }
    }

    private void Start(LocalReplica<TActor> replica, bool campaignsFirst)
    {
        replica.StartCount++;
        replica.Stopped = null;
        replica.WithdrawalReason = disk.WithdrawnFor(replica.Hosted);
        effects.Enqueue(new HostingEffect.Begin(replica.Group, campaignsFirst));
    }

    /// <summary>
    /// Queues what follows a replica's failure: a delayed restart, a fetch of a new store, or a wait for the operator.
    /// </summary>
    private void HandleFailure(LocalReplica<TActor> replica, ReplicaStopped stopped)
    {
        if (stopped.End == StopCause.JournalNotSynced)
        {
            effects.Enqueue(new HostingEffect.MarkUnsynced());
        }

        effects.Enqueue(Restart.After(stopped.End, replica.Restarts, replica.IsAlone, hasServer) switch
        {
            Restart.Later later =>
                new HostingEffect.BeginLater(replica.Group, replica.Replica, later.Pause, stopped.Reason),
            Restart.Repair repair =>
                new HostingEffect.StayDown(replica.Group, replica.Replica, stopped.Reason, repair.Remedy),
            Restart.FetchStore => new HostingEffect.WithdrawStore(replica.Hosted, stopped.Reason),
            _ => throw new InvalidOperationException("unhandled kind of restart"),
        });
    }
}
