using ShardedKv.Core.Configurations;
using ShardedKv.Engine.Controller;
using ShardedKv.Engine.Deployments;
using ShardedKv.Engine.Tests.Members;

namespace ShardedKv.Engine.Tests.Deployments;

/// <summary>When a starting node is ready, and when a ready one warns.</summary>
public sealed class ReadinessGateTests
{
    private const string Fragile = "the loss of one more node would stop g0, g1, because ";
    private const string Unready = $"the cluster to regain its redundancy: {Fragile}";

    private static readonly NodeName First = new("n1");

    private readonly Fleet fleet = new(nodes: 3, groups: 1);
    private readonly NodeInFleet added;

    public ReadinessGateTests()
    {
        fleet.Add(4);
        added = new NodeInFleet(fleet, 4, new HostTraits { IsNew = true });
    }

    [Fact]
    public void A_new_node_is_ready_only_after_it_has_succeeded_an_absent_one()
    {
        fleet.Away("n1", TimeSpan.FromSeconds(1));

        added.Pass(2);
        Assert.Equal($"{Unready}n1 is stopping or cannot be reached", added.Node.WaitingFor);

        fleet.Run();
        added.Pass();
        Assert.Null(added.Node.WaitingFor);
        Assert.DoesNotContain(First, fleet.State.Nodes.Keys);
    }

    [Fact]
    public void A_stopping_node_counts_as_lost_already()
    {
        added.Stopping.Add(First);

        added.Pass();

        Assert.Equal($"{Unready}n1 is stopping or cannot be reached", added.Node.WaitingFor);
        Assert.Equal([First], fleet.State.Draining());
    }

    [Fact]
    public void A_voter_that_is_catching_up_does_not_count()
    {
        added.Behind.Add(First);

        added.Pass();

        Assert.Equal($"{Unready}replicas are still being copied", added.Node.WaitingFor);
        Assert.Empty(fleet.State.Draining());
    }

    [Fact]
    public void A_new_node_waits_while_a_dead_one_could_still_be_given_replicas()
    {
        fleet.Add(5);
        added.Silent.Add(new NodeName("n5"));

        added.Pass();
        Assert.Matches("^n5 to answer", added.Node.WaitingFor);

        fleet.Away("n5", TimeSpan.FromSeconds(1));
        added.Pass(2);
        Assert.Null(added.Node.WaitingFor);
    }

    [Fact]
    public void A_ready_node_only_warns_of_a_loss_and_succeeds_no_node_that_may_be_restarting()
    {
        added.Pass();
        Assert.Equal((null, null), (added.Node.WaitingFor, added.Node.RedundancyWarning()));

        fleet.Away("n1", TimeSpan.FromSeconds(1));
        added.Pass(30);
        Assert.Null(added.Node.WaitingFor);
        Assert.Equal($"{Fragile}n1 is stopping or cannot be reached", added.Node.RedundancyWarning());
        Assert.Empty(fleet.State.Draining());

        added.Pass();
        Assert.Equal([First], fleet.State.Draining());
    }

    [Fact]
    public void A_cluster_of_two_nodes_does_not_warn()
    {
        var small = new Fleet(nodes: 2, groups: 1);
        var node = new NodeInFleet(small, 2, new HostTraits());
        small.Away("n1", TimeSpan.FromSeconds(1));

        node.Pass();

        Assert.Null(node.Node.RedundancyWarning());
    }

    [Fact]
    public void A_lasting_node_that_returns_warns_until_it_has_heard_from_its_cluster()
    {
        var returned = new NodeInFleet(fleet, 1, new HostTraits { IsRestarted = true });
        returned.Pass();

        Assert.Null(returned.Node.WaitingFor);
        Assert.Equal("this node has not heard from its cluster yet", returned.Node.RedundancyWarning());
        Assert.Null(returned.Node.RedundancyWarning(knowsLeader: true));

        returned.Node.Receive(
            new NodeName("n2"),
            ClusterMessageKind.Confirmation,
            MetaConfirmations.Encode(new MetaQuestion(1, 0), fleet.State));
        returned.Pass();
        Assert.Null(returned.Node.RedundancyWarning());
    }

    [Fact]
    public void A_temporary_node_that_returns_waits_until_it_follows_the_confirmed_state()
    {
        var returned = new NodeInFleet(fleet, 1, new HostTraits { IsTemporary = true, IsRestarted = true });
        returned.Pass();
        fleet.Add(5);

        // The node follows this state only after its disk has saved it, which can fail.
        returned.Node.Receive(
            new NodeName("n2"),
            ClusterMessageKind.Confirmation,
            MetaConfirmations.Encode(new MetaQuestion(1, 0), fleet.State));
        Assert.True(returned.Node.MayHaveBeenReplaced);

        returned.Pass();
        Assert.False(returned.Node.MayHaveBeenReplaced);
    }
}
