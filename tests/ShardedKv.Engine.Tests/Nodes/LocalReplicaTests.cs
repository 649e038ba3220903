using System.Collections.Immutable;
using ShardedKv.Core.Configurations;
using ShardedKv.Engine.Drivers;
using ShardedKv.Engine.Meta;
using ShardedKv.Engine.Nodes;
using ShardedKv.Raft;
using ShardedKv.Raft.Memberships;

namespace ShardedKv.Engine.Tests.Nodes;

/// <summary>What a node makes of what one of its replicas says.</summary>
public sealed class LocalReplicaTests
{
    private static readonly GroupId Group = new(1);
    private static readonly NodeName Own = new("n1");

    private readonly LocalReplica<string> replica = new(
        new HostedReplica(Group, new ReplicaId(1), Membership.Of(new(1), new(2), new(3))),
        ImmutableSortedDictionary<ReplicaId, NodeName>.Empty.Add(new(1), Own).Add(new(2), new("n2")).Add(new(3), new("n3")))
    {
        Actor = "r1",
    };

    [Fact]
    public void Who_is_placed_no_more_is_found_for_as_long_as_the_group_counts_it_as_a_member()
    {
        replica.Report = HostedNode.Report(1, leader: 3, 1, 2, 3);
        replica.ApplyPlacement(Placed(1, 2, 14));
        Assert.Equal([1, 2, 3, 14], Numbers());
        Assert.Equal(new NodeName("n3"), replica.Leader);

        replica.Report = HostedNode.Report(1, leader: 3, 1, 2, 14);
        replica.ApplyPlacement(Placed(1, 2, 14));
        Assert.Equal([1, 2, 14], Numbers());
        Assert.Null(replica.Leader);
    }

    [Fact]
    public void Before_the_replica_here_has_said_who_the_members_are_nobody_is_forgotten()
    {
        replica.ApplyPlacement(Placed(14));

        Assert.Equal([1, 2, 3, 14], Numbers());
    }

    [Fact]
    public void Only_a_voter_that_is_to_stay_keeps_others_waiting()
    {
        Assert.True(replica.IsStayingVoter);
        replica.Report = HostedNode.Report(1, leader: null, 2, 3);
        Assert.False(replica.IsStayingVoter);
        replica.Report = HostedNode.Report(1, leader: null, 1, 2, 3);
        Assert.True(replica.IsStayingVoter);

        replica.ApplyPlacement(Placed(2, 3));
        Assert.False(replica.IsStayingVoter);
    }

    [Fact]
    public void A_node_that_stops_waits_for_those_of_its_groups_that_a_majority_would_lead_better()
    {
        var disks = new[] { "n1", "n2", "n3" }.ToImmutableDictionary(node => new NodeName(node), _ => DiskReport.Fine);
        var stopping = disks.SetItem(Own, DiskReport.Fine with { IsStopping = true });
        replica.Report = HostedNode.Report(1, leader: 1, 1, 2, 3);

        Assert.False(replica.IsHandingOver(disks));
        Assert.True(replica.IsHandingOver(stopping));
        Assert.False(replica.IsHandingOver(stopping.Remove(new("n2")).Remove(new("n3"))));
        replica.Report = HostedNode.Report(1, leader: 2, 1, 2, 3);
        Assert.False(replica.IsHandingOver(stopping));
        replica.Report = HostedNode.Report(1, leader: null, 1, 2, 3);
        Assert.True(replica.IsHandingOver(stopping));
    }

    private static Placement Placed(params long[] replicas) => new(
        Group, 2, [.. replicas.Select(replica => new ReplicaPlacement(new ReplicaId(replica), new NodeName($"n{replica}"), default))]);

    private long[] Numbers() => [.. replica.Nodes.Keys.Select(known => known.Value)];
}
