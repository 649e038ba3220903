using System.Collections.Immutable;
using ShardedKv.Core.Configurations;
using ShardedKv.Raft;
using ShardedKv.Storage;

namespace ShardedKv.Engine.Nodes;

/// <summary>What a <see cref="NodeReplicas{TActor}"/> has done. Closed.</summary>
internal abstract record HostingEffect
{
    private HostingEffect()
    {
    }

    /// <summary>Make the replica's record durable, and its directory; then tell <see cref="NodeReplicas{TActor}.Recorded"/>.</summary>
    /// <param name="Known">The same with the members that it was recorded with before, if it was.</param>
    /// <param name="MayWait">What the disk refuses is tried again. False: the node cannot go on, unless
    /// the cause is a passing shortage of resources.</param>
    public sealed record Record(
        HostedReplica Hosted, HostedReplica Known, ImmutableSortedDictionary<ReplicaId, NodeName> Nodes, bool CampaignsFirst, bool MayWait) : HostingEffect;

    /// <summary>Begin a life of the group's replica from its disk, or, where its store is withdrawn, fetch another one for it; then tell <see cref="NodeReplicas{TActor}.Begun"/>.</summary>
    /// <param name="CampaignsFirst">On an empty log it stands for election at once.</param>
    public sealed record Begin(GroupId Group, bool CampaignsFirst) : HostingEffect;

    /// <summary>Tell <see cref="NodeReplicas{TActor}.RestartDue"/> after the pause.</summary>
    /// <param name="Reason">What the replica is down for, for the operator; null: that was said already.</param>
    public sealed record BeginLater(GroupId Group, ReplicaId Replica, TimeSpan Pause, string? Reason) : HostingEffect;

    /// <summary>The replica stays down until an operator has done what <paramref name="Remedy"/> says.</summary>
    public sealed record StayDown(GroupId Group, ReplicaId Replica, string Reason, string Remedy) : HostingEffect;

    /// <summary>Mark the node's journal, durably, as one whose sync has failed: no replica may begin from it, also after the node's next start.</summary>
    public sealed record MarkUnsynced : HostingEffect;

    /// <summary>Mark the replica's store, durably, as one that must not be used; then tell <see cref="NodeReplicas{TActor}.StoreWithdrawn"/>.</summary>
    public sealed record WithdrawStore(HostedReplica Hosted, string Reason) : HostingEffect;

    /// <summary><see cref="NodeReplicas{TActor}.Ended"/> follows.</summary>
    public sealed record Stop<TActor>(TActor Actor) : HostingEffect;

    /// <summary>Mark the replica as removed, durably, and only then delete its journal; <see cref="NodeReplicas{TActor}.JournalRemoved"/> follows.</summary>
    public sealed record RemoveJournal(HostedReplica Hosted) : HostingEffect;

    /// <summary>Delete the rest, and leave a tombstone; then tell <see cref="NodeReplicas{TActor}.Removed"/>.</summary>
    public sealed record Remove(GroupId Group, ReplicaId Replica) : HostingEffect;

    /// <summary>Other replicas run here than before, or one of them has read its journal.</summary>
    public sealed record TellHosted : HostingEffect;
}
