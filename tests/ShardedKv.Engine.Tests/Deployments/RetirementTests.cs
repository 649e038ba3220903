using ShardedKv.Core.Bootstrap;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Groups;
using ShardedKv.Core.Meta;
using ShardedKv.Engine.Deployments;
using ShardedKv.Engine.Tests.Members;
using ShardedKv.Engine.Tests.Meta;

namespace ShardedKv.Engine.Tests.Deployments;

/// <summary>Nodes that the cluster drains by itself.</summary>
public sealed class RetirementTests
{
    private readonly Fleet fleet = new(nodes: 3, groups: 3);

    [Theory]
    [InlineData(false), InlineData(true)]
    public void A_hundred_replaced_nodes_leave_nothing_behind(bool isAbsent)
    {
        for (var node = 1; node <= 100; node++)
        {
            fleet.Add(node + 3);
            Retire(node, isAbsent ? Retirement.IsReplaced : Retirement.HandsOver);
            fleet.Run();
        }

        var state = fleet.State;
        Assert.Equal(["n101", "n102", "n103"], state.Nodes.Keys.Select(node => node.Value));
        Assert.Equal(
            (0, 0, 1, 4),
            (state.Drained.Length, state.Operations.Length, state.Configurations.Length, state.Placements.Count));
        Assert.All(state.Placements.Values, placement => Assert.Equal(3, placement.Replicas.Length));
    }

    [Fact]
    public void Only_the_first_of_a_hundred_overlapping_hosts_adds_a_group()
    {
        var growing = new Fleet(nodes: 3, groups: 3, auto: true);
        var sizes = new List<(int Groups, int Configurations, int Operations)>();

        for (var node = 1; node <= 100; node++)
        {
            growing.Add(node + 3);
            growing.Run();
            growing.Die(node);
            growing.Run();
            sizes.Add((growing.State.DataGroups().Length, growing.State.Configurations.Length,
                growing.State.Operations.Length));
        }

        Assert.Equal(4, Assert.Single(sizes.Distinct()).Groups);
    }

    [Fact]
    public void A_retired_node_may_join_again_and_an_operator_may_drain_it_afterwards()
    {
        fleet.Add(4);
        Retire(1, Retirement.IsReplaced);
        var (before, departed) = (fleet.State, new DepartedNodes());
        fleet.Run();
        departed.Follow(before, fleet.State);

        Assert.True(departed.WasDone(fleet.State, new Drain([new NodeName("n1")])));
        Assert.False(departed.WasDone(fleet.State, new Drain([new NodeName("n11")])));
        Assert.Null(Registration.Refusal(fleet.State, MetaUnderTest.Node(1)));
    }

    [Fact]
    public void A_node_that_an_operator_drains_during_its_retirement_stays_out()
    {
        fleet.Add(4);
        Retire(1, Retirement.IsReplaced);
        var drain = fleet.Submit(new Drain([new NodeName("n1")]));
        fleet.Run();

        Assert.IsType<OperationDone>(fleet.State.OperationOf(drain)!.Outcome);
        Assert.True(Registration.IsDrained(fleet.State, MetaUnderTest.Node(1)));
        Assert.Empty(fleet.State.Draining());
    }

    [Fact]
    public void A_retirement_ends_without_a_copy_when_its_node_is_back()
    {
        var before = fleet.State.Placements;
        fleet.Add(4);
        Retire(1, Retirement.IsReplaced);
        fleet.Return(1);
        fleet.Run();

        Assert.Equal(before, fleet.State.Placements);
        Assert.Empty(fleet.State.Operations);
    }

    [Fact]
    public void An_older_node_that_has_left_for_good_holds_back_no_level_and_disappears()
    {
        var older = new Fleet(nodes: 4, groups: 3, level: FeatureLevels.Deployments - 1);
        older.Die(1);
        older.Run();
        var levels = older.State.Nodes.Keys.Skip(1).ToDictionary(node => node, _ => FeatureLevels.Known);

        older.Apply(older.Next(facts: older.Facts with { FeatureLevels = levels }));
        older.Run();

        Assert.Equal(FeatureLevels.Known, older.State.FeatureLevel);
        Assert.Equal(["n2", "n3", "n4"], older.State.Nodes.Keys.Select(node => node.Value));
    }

    [Fact]
    public void Of_several_nodes_that_go_at_once_the_leader_is_replaced_last()
    {
        fleet.Add(4);
        fleet.Add(5);
        fleet.Submit(new Drain([new NodeName("n1"), new NodeName("n2")]));

        fleet.Apply(fleet.Next());

        Assert.StartsWith("r1@n1 r2@n2- ", fleet.Text(0));
    }

    private void Retire(int node, Retirement cause)
    {
        fleet.Away($"n{node}", TimeSpan.FromSeconds(1));
        fleet.Submit(Retirements.DrainOf(MetaUnderTest.Node(node).Name, cause, fleet.State)!);
    }
}
