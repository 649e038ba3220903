using System.Collections.Immutable;
using ShardedKv.Core.Configurations;
using ShardedKv.Engine.Controller;
using ShardedKv.Engine.Drivers;
using ShardedKv.Engine.Meta;
using ShardedKv.Engine.Routing;
using ShardedKv.Raft;
using ShardedKv.Raft.Memberships;

namespace ShardedKv.Engine.Nodes;

/// <summary>
/// Holds what a node knows about one replica that it hosts. It outlasts restarts of the replica. Only
/// <see cref="NodeReplicas{TActor}"/> changes it.
/// </summary>
/// <param name="nodes">The node of each of the group's replicas, including this one.</param>
internal sealed class LocalReplica<TActor>(HostedReplica hosted, ImmutableSortedDictionary<ReplicaId, NodeName> nodes)
    where TActor : class
{
    private bool isPlaced = true;

    public HostedReplica Hosted => hosted;

    public GroupId Group => hosted.Group;

    public ReplicaId Replica => hosted.Replica;

    /// <summary>Which node has which of the group's replicas, this one included.</summary>
    public ImmutableSortedDictionary<ReplicaId, NodeName> Nodes { get; private set; } = nodes;

    /// <summary>True if no other replica of the group is known.</summary>
    public bool IsAlone => Nodes.Count <= 1;

    /// <summary>The actor that runs the replica or fetches its store. Null while the replica is down.</summary>
    public TActor? Actor { get; set; }

    /// <summary>
    /// The replica's last report, which may be from before a restart. Null until the replica has first recovered from
    /// its disk.
    /// </summary>
    public ReplicaReport? Report { get; set; }

    /// <summary>The value of <see cref="StartCount"/> when <see cref="Report"/> came.</summary>
    public int StartCountAtReport { get; set; }

    /// <summary>The last report since the replica's latest start. Null while the replica is down or starting.</summary>
    public ReplicaReport? CurrentReport => IsRunningOnOwnStore && StartCountAtReport == StartCount ? Report : null;

    /// <summary>Why the replica stopped. It is reset to null at each start.</summary>
    public ReplicaStopped? Stopped { get; set; }

    /// <summary>
    /// Why the replica's store is being fetched again from its group, or null if it is not. During the fetch,
    /// <see cref="Actor"/> is the actor that fetches.
    /// </summary>
    public string? WithdrawalReason { get; set; }

    /// <summary>True if the replica is being stopped for removal. It is not restarted.</summary>
    public bool IsLeaving { get; set; }

    /// <summary>The number of restarts since the replica last reported a leader. It determines the backoff.</summary>
    public int Restarts { get; set; }

    /// <summary>The number of times that the replica has been started since the node started.</summary>
    public int StartCount { get; set; }

    /// <summary>True if the replica is running on its own store, and so is neither down nor fetching a store.</summary>
    public bool IsRunningOnOwnStore => Actor is not null && WithdrawalReason is null;

    public bool Leads => IsRunningOnOwnStore && Report is { Status.Role: ReplicaRole.Leader };

    /// <summary>
    /// True if the replica counts for the node's health: it is not being removed, and is a voter or has not reported
    /// yet.
    /// </summary>
    public bool IsStayingVoter => !IsLeaving && isPlaced && Report?.Status.Membership.HasVoter(hosted.Replica) != false;

    /// <summary>
    /// The group's membership in the replica's last report. Null while it is down or has not reported.
    /// </summary>
    public Membership? Members => Actor is null ? null : Report?.Status.Membership;

    /// <summary>The group's leader and term as this replica knows them, or null if it knows no leader.</summary>
    public GroupLeader? GroupLeader =>
        Leader is { } node ? new GroupLeader(hosted.Group, Report!.Status.Term, node) : null;

    public NodeName? Leader => Actor is null ? null : LastLeader;

    /// <summary>The node of the leader in the replica's last report, even if the replica is now down.</summary>
    public NodeName? LastLeader =>
        Report?.Status.Leader is { } leader && Nodes.TryGetValue(leader, out var node) ? node : null;

    /// <summary>What a <see cref="ClusterNode{TAsker}"/> needs to know about this replica of the meta group.</summary>
    public MetaReplica AsMetaReplica() => new(Leads ? Report!.Status.Term : null, Leader, IsRunningOnOwnStore);

    public IEnumerable<NodeName> OtherNodes(NodeName self) => Nodes.Values.Where(node => node != self).Distinct();

    /// <summary>
    /// Updates <see cref="Nodes"/> from the group's placement. A replica that is no longer placed keeps its entry while
    /// it is still a member of the group. That entry cannot be wrong, because replica IDs are never reused.
    /// </summary>
    public void ApplyPlacement(Placement placement)
    {
        var placed = placement.Hosted.ToImmutableSortedDictionary(replica => replica.Replica, replica => replica.Node);
        var members = Report?.Status.Membership;
        Nodes = placed.AddRange(Nodes.Where(known =>
            !placed.ContainsKey(known.Key) && members?.HasMember(known.Key) != false));
        isPlaced = placement.Find(hosted.Replica) is { IsLeaving: false };
    }

    /// <summary>
    /// Returns whether the group refuses writes, because a voter's disk is full and no majority has free space.
    /// </summary>
    public bool LacksDiskSpace(ImmutableDictionary<NodeName, DiskReport> disks) =>
        Members is { } members && GroupDisks.Of(Nodes, disks) is var group && !group.HaveSpace(members)
        && members.Voters.Any(group.IsFull);

    /// <summary>
    /// Returns whether leadership is expected to move away: this replica leads, or is a voter without a known leader,
    /// and a majority of the group is better suited to lead according to the disk reports.
    /// </summary>
    public bool IsHandingOver(ImmutableDictionary<NodeName, DiskReport> disks) =>
        (Leads || (Leader is null && Members?.HasVoter(hosted.Replica) == true))
        && Members is { } members && GroupDisks.Of(Nodes, disks).HoldsUp(hosted.Replica, members);
}
