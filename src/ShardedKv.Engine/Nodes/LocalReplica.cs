using System.Collections.Immutable;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Life;
using ShardedKv.Engine.Controller;
using ShardedKv.Engine.Routing;
using ShardedKv.Raft;
using ShardedKv.Storage;

namespace ShardedKv.Engine.Nodes;

/// <summary>A replica that this node hosts, as the node knows it. <see cref="NodeReplicas{TActor}"/> alone changes it.</summary>
/// <param name="nodes">Of the group's replicas, this one included.</param>
internal sealed class LocalReplica<TActor>(HostedReplica hosted, ImmutableSortedDictionary<ReplicaId, NodeName> nodes)
    where TActor : class
{
    private bool isPlaced = true;

    public HostedReplica Hosted => hosted;

    public GroupId Group => hosted.Group;

    public ReplicaId Replica => hosted.Replica;

    /// <summary>Which node has which of the group's replicas, this one included.</summary>
    public ImmutableSortedDictionary<ReplicaId, NodeName> Nodes { get; private set; } = nodes;

    /// <summary>No other replica of the group is known.</summary>
    public bool IsAlone => Nodes.Count <= 1;

    /// <summary>What runs it; null once that has stopped.</summary>
    public TActor? Actor { get; set; }

    /// <summary>Null until it has recovered.</summary>
    public ReplicaReport? Report { get; set; }

    /// <summary>The value of <see cref="Lives"/> when <see cref="Report"/> came.</summary>
    public int ReportedInLife { get; set; }

    /// <summary>The report of the life that runs now. It is null while the replica is down or starts.</summary>
    public ReplicaReport? CurrentReport => IsWhole && ReportedInLife == Lives ? Report : null;

    /// <summary>Why its last life ended; null while that is not known.</summary>
    public ReplicaStopped? Stopped { get; set; }

    /// <summary>Why its store is fetched from the group; its actor stands in for it meanwhile. Null: it is not.</summary>
    public string? Withdrawn { get; set; }

    /// <summary>g0 places it no more: it has no other life.</summary>
    public bool IsLeaving { get; set; }

    /// <summary>Lives since it last took part in its group.</summary>
    public int Restarts { get; set; }

    /// <summary>Lives since the node's start.</summary>
    public int Lives { get; set; }

    /// <summary>It runs over a store of its own.</summary>
    public bool IsWhole => Actor is not null && Withdrawn is null;

    public bool Leads => IsWhole && Report is { Status.Role: ReplicaRole.Leader };

    /// <summary>The replica votes, as far as it knows, and is to stay.</summary>
    public bool Counts => !IsLeaving && isPlaced && Report?.Status.Membership.HasVoter(hosted.Replica) != false;

    /// <summary>As it last reported them; null while it is down, or has not yet.</summary>
    public Membership? Members => Actor is null ? null : Report?.Status.Membership;

    /// <summary>The group's leader as this replica knows it; null: none is known.</summary>
    public GroupLeader? GroupLeader => Leader is { } node ? new GroupLeader(hosted.Group, Report!.Status.Term, node) : null;

    public NodeName? Leader => Actor is null ? null : LastLeader;

    /// <summary>Also of a replica that is down: whom it followed last.</summary>
    public NodeName? LastLeader => Report?.Status.Leader is { } leader && Nodes.TryGetValue(leader, out var node) ? node : null;

    /// <summary>What a <see cref="ClusterNode{TAsker}"/> needs to know about this replica of the meta group.</summary>
    public MetaReplica AsMetaReplica() => new(Leads ? Report!.Status.Term : null, Leader, IsWhole);

    public IEnumerable<NodeName> OtherNodes(NodeName self) => Nodes.Values.Where(node => node != self).Distinct();

    /// <summary>Takes in what g0 places. Who is placed no more stays while it is a member: numbers are never given twice, so it can be nowhere else.</summary>
    public void Follow(Placement placement)
    {
        var placed = placement.Hosted.ToImmutableSortedDictionary(replica => replica.Replica, replica => replica.Node);
        var members = Report?.Status.Membership;
        Nodes = placed.AddRange(Nodes.Where(known => !placed.ContainsKey(known.Key) && members?.HasMember(known.Key) != false));
        isPlaced = placement.Find(hosted.Replica) is { IsLeaving: false };
    }

    /// <summary>The group refuses writes: a voter's disk is full, and no majority has room.</summary>
    public bool LacksRoom(ImmutableDictionary<NodeName, DiskReport> disks) =>
        Members is { } members && GroupDisks.Of(Nodes, disks) is var group && !group.HaveRoom(members)
        && members.Voters.Any(group.IsFull);

    /// <summary>The group is led here, or by nobody that is known, and another node would lead it better by the word of a majority.</summary>
    public bool IsHandingOver(ImmutableDictionary<NodeName, DiskReport> disks) =>
        (Leads || (Leader is null && Members?.HasVoter(hosted.Replica) == true))
        && Members is { } members && GroupDisks.Of(Nodes, disks).HoldsUp(hosted.Replica, members);
}
