using System.Collections.Immutable;
using ShardedKv.Core.Configurations;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Nodes;

/// <summary>An action that <see cref="NodeReplicas{TActor}"/> asks its caller to perform.</summary>
internal abstract record HostingEffect
{
    private HostingEffect()
    {
    }

    /// <summary>
    /// Asks the caller to create the replica's record and directory durably, and then to call
    /// <see cref="NodeReplicas{TActor}.Recorded"/>.
    /// </summary>
    /// <param name="Known">The replica's existing record on disk, which may have another initial membership. It equals
    /// <paramref name="Hosted"/> if the disk has none.</param>
    /// <param name="MayWait">True if a failed write is retried later. If false, a failure ends the node, unless its
    /// cause is a temporary shortage of resources.</param>
    public sealed record Record(
        HostedReplica Hosted, HostedReplica Known, ImmutableSortedDictionary<ReplicaId, NodeName> Nodes,
        bool CampaignsFirst, bool MayWait) : HostingEffect;

    /// <summary>
    /// Asks the caller to start the group's replica from its disk, or to fetch a new store for it if its store is
    /// withdrawn, and then to call <see cref="NodeReplicas{TActor}.Started"/>.
    /// </summary>
    /// <param name="CampaignsFirst">True if the replica starts an election at once when its log is empty.</param>
    public sealed record Begin(GroupId Group, bool CampaignsFirst) : HostingEffect;

    /// <summary>Asks the caller to call <see cref="NodeReplicas{TActor}.RestartDue"/> after the pause.</summary>
    /// <param name="Reason">Why the replica is down, for the log. Null if that has been logged already.</param>
    public sealed record BeginLater(GroupId Group, ReplicaId Replica, TimeSpan Pause, string? Reason) : HostingEffect;

    /// <summary>
    /// Reports that the replica stays down until an operator has done what <paramref name="Remedy"/> says.
    /// </summary>
    public sealed record StayDown(GroupId Group, ReplicaId Replica, string Reason, string Remedy) : HostingEffect;

    /// <summary>
    /// Asks the caller to record durably that an fsync of the node's journal has failed. No replica may start from that
    /// journal, even after the node restarts.
    /// </summary>
    public sealed record MarkUnsynced : HostingEffect;

    /// <summary>
    /// Asks the caller to mark the replica's store durably as unusable, and then to call
    /// <see cref="NodeReplicas{TActor}.StoreWithdrawn"/>.
    /// </summary>
    public sealed record WithdrawStore(HostedReplica Hosted, string Reason) : HostingEffect;

    /// <summary>
    /// Asks the caller to stop a replica's actor, and to call <see cref="NodeReplicas{TActor}.Ended"/> when it has
    /// terminated.
    /// </summary>
    public sealed record Stop<TActor>(TActor Actor) : HostingEffect;

    /// <summary>
    /// Asks the caller to mark the replica durably as removed, only then to delete its journal, and finally to call
    /// <see cref="NodeReplicas{TActor}.JournalRemoved"/>.
    /// </summary>
    public sealed record RemoveJournal(HostedReplica Hosted) : HostingEffect;

    /// <summary>
    /// Asks the caller to delete the replica's remaining files and leave a tombstone, and then to call
    /// <see cref="NodeReplicas{TActor}.Removed"/>.
    /// </summary>
    public sealed record Remove(GroupId Group, ReplicaId Replica) : HostingEffect;

    /// <summary>
    /// Asks the caller to announce the running replicas, because their set has changed or one of them has finished
    /// reading its journal.
    /// </summary>
    public sealed record TellHosted : HostingEffect;
}
