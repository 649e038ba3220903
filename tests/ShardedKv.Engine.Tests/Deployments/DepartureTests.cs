using ShardedKv.Core.Configurations;
using ShardedKv.Core.Meta;
using ShardedKv.Engine.Deployments;
using ShardedKv.Engine.Meta;
using ShardedKv.Engine.Tests.Members;
using ShardedKv.Engine.Tests.Meta;

namespace ShardedKv.Engine.Tests.Deployments;

/// <summary>How long a stopping node stays.</summary>
public sealed class DepartureTests
{
    private static readonly ShutdownDecision Clean = new(MustWait: false);

    private readonly Fleet fleet = new(nodes: 3, groups: 1);

    [Fact]
    public void A_temporary_node_stays_until_its_replicas_are_replaced()
    {
        fleet.Add(4);
        var node = Stop(isTemporary: true);
        Assert.True(node.Node.Departure.MustWait);

        RunWhileStopping();
        node.Pass();

        Assert.Equal(Clean, node.Node.Departure);
        Assert.Equal(["n2", "n3", "n4"], fleet.State.Nodes.Keys.Select(name => name.Value));
    }

    [Theory]
    [InlineData(true, 25, "hand-over-max (25 s) was too short"), InlineData(false, 0, "no running node can take them")]
    public void A_temporary_node_that_cannot_hand_over_says_why(bool hasSpare, int seconds, string cause)
    {
        if (hasSpare)
        {
            fleet.Add(4);
        }
        else
        {
            // The third node alone would have no majority.
            fleet.Away("n2", TimeSpan.FromSeconds(1));
        }

        var node = Stop(isTemporary: true);
        node.Pass(seconds);

        Assert.False(node.Node.Departure.MustWait);
        Assert.Contains(cause, node.Node.Departure.Problem, StringComparison.Ordinal);
    }

    [Fact]
    public void A_temporary_node_that_has_just_returned_does_not_trust_its_saved_state()
    {
        fleet.Add(4);
        var node = new NodeInFleet(fleet, 5, new HostTraits { IsTemporary = true, IsRestarted = true });
        node.Stopping.Add(new NodeName("n5"));

        node.Pass();
        Assert.True(node.Node.Departure.MustWait);

        node.Pass(25);
        Assert.False(node.Node.Departure.MustWait);
        Assert.Contains("before it has learned", node.Node.Departure.Problem, StringComparison.Ordinal);
    }

    [Fact]
    public void A_temporary_node_waits_for_the_drain_of_another_that_stops_at_the_same_moment()
    {
        var node = Stop(isTemporary: true);
        node.Stopping.Add(new NodeName("n2"));

        node.Pass();

        Assert.True(node.Node.Departure.MustWait);
    }

    [Fact]
    public void A_temporary_node_gives_a_link_that_breaks_during_its_hand_over_a_moment_to_come_back()
    {
        var node = Stop(isTemporary: true);
        node.Pass();
        node.Silent.UnionWith([new NodeName("n2"), new NodeName("n3")]);

        node.Pass();
        Assert.True(node.Node.Departure.MustWait);

        node.Pass();
        Assert.False(node.Node.Departure.MustWait);
    }

    [Fact]
    public void A_temporary_node_does_not_wait_for_the_link_to_a_read_only_node()
    {
        fleet.Apply(new RegisterNode(fleet.Meta.NewRequest(), MetaUnderTest.Node(4) with { IsReadOnly = true }));
        var node = Stop(isTemporary: true);
        node.Stopping.UnionWith(fleet.State.VotingNodes.Keys);
        node.Pass();
        node.Silent.Add(new NodeName("n4"));

        node.Pass();

        Assert.False(node.Node.Departure.MustWait);
    }

    [Theory, InlineData(false), InlineData(true)]
    public void No_node_waits_when_all_stop(bool isTemporary)
    {
        fleet.Add(4);
        var node = Stop(isTemporary);
        node.Stopping.UnionWith(fleet.State.Nodes.Keys);

        node.Pass();

        Assert.False(node.Node.Departure.MustWait);
    }

    [Fact]
    public void A_lasting_node_stays_only_while_a_repair_needs_its_vote()
    {
        fleet.Add(4);
        var node = Stop(isTemporary: false);
        Assert.Equal(Clean, node.Node.Departure);

        fleet.Away("n2", TimeSpan.FromSeconds(1));
        fleet.Submit(Retirements.DrainOf(new NodeName("n2"), Retirement.IsReplaced, fleet.State)!);
        node.Pass();
        Assert.True(node.Node.Departure.MustWait);

        RunWhileStopping();
        node.Pass();
        Assert.Equal(Clean, node.Node.Departure);
    }

    private NodeInFleet Stop(bool isTemporary)
    {
        var node = new NodeInFleet(fleet, 1, new HostTraits { IsTemporary = isTemporary });
        node.Stopping.Add(new NodeName("n1"));
        node.Pass();
        return node;
    }

    private void RunWhileStopping()
    {
        HashSet<NodeName> stopping = [new("n1")];
        while (fleet.Apply(fleet.Next(facts: fleet.Facts with { Stopping = stopping })) is not null)
        {
            while (fleet.Update())
            {
                // Each leader takes one step at a time.
            }
        }
    }
}
