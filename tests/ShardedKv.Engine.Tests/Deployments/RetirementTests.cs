using ShardedKv.Core.Configurations;
using ShardedKv.Core.Meta;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Deployments;
using ShardedKv.Engine.Meta;
using ShardedKv.Engine.Tests.Members;
using ShardedKv.Engine.Tests.Meta;

namespace ShardedKv.Engine.Tests.Deployments;

/// <summary>Nodes that the cluster drains by itself.</summary>
public sealed class RetirementTests
{
    private readonly Fleet fleet = new(nodes: 3, groups: 3);

    [Theory]
    [InlineData(false), InlineData(true)]
    public void A_hundred_replaced_nodes_leave_only_their_names_behind(bool isAbsent)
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
        Assert.Equal(100, state.Retired.Length);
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
    public void A_retired_node_may_join_again_and_is_then_retired_no_more()
    {
        Replace(1, by: 4);

        fleet.Add(1);

        Assert.Empty(fleet.State.Retired);
    }

    [Fact]
    public void The_oldest_retired_node_is_forgotten_for_the_newest()
    {
        var earlier = Enumerable.Range(100, MetaState.DrainedMax).Select(node => new DrainedNode(Name(node), default));
        var drain = new Drain([Name(1)]) { Retirement = Retirement.IsReplaced };

        var retired = DrainRules.Done(fleet.State with { Retired = [.. earlier] }, drain).Retired;

        Assert.Equal((MetaState.DrainedMax, Name(101), Name(1)), (retired.Length, retired[0].Name, retired[^1].Name));
    }

    [Fact]
    public void A_node_that_an_operator_drains_after_its_retirement_stays_out()
    {
        Replace(1, by: 4);
        Replace(2, by: 5);

        // The second drain also names a node that is drained already.
        foreach (var drain in (Drain[])[new([Name(1)]), new([Name(1), Name(2)])])
        {
            Assert.False(drain.Nodes.All(fleet.State.IsKeptOut));
            fleet.Submit(drain);
            fleet.Run();
            Assert.True(drain.Nodes.All(fleet.State.IsKeptOut));
        }

        Assert.Equal([Name(1), Name(2)], fleet.State.Drained.Select(node => node.Name));
        Assert.StartsWith("n2 was drained", Registration.Refusal(fleet.State, MetaUnderTest.Node(2)));
        Assert.Empty(fleet.State.Retired);
    }

    [Fact]
    public void A_drain_keeps_out_a_node_whose_retirement_ends_first()
    {
        fleet.Add(4);
        fleet.Add(5);
        Retire(1, Retirement.IsReplaced);
        fleet.Submit(new Drain([Name(1), Name(2)]));
        var retirement = fleet.State.Operations[0];
        var drain = fleet.State.Operations[1];

        var state = OperationLedger.Finish(fleet.State, retirement, new OperationDone(default));
        state = OperationLedger.Finish(state, drain, new OperationDone(default));

        Assert.True(Registration.IsDrained(state, MetaUnderTest.Node(1)));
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
    public void Of_several_nodes_that_go_at_once_the_leader_is_replaced_last()
    {
        fleet.Add(4);
        fleet.Add(5);
        fleet.Submit(new Drain([new NodeName("n1"), new NodeName("n2")]));

        fleet.Apply(fleet.Next());

        Assert.StartsWith("r1@n1 r2@n2- ", fleet.Text(0));
    }

    private static NodeName Name(int node) => new($"n{node}");

    private void Replace(int node, int by)
    {
        fleet.Add(by);
        Retire(node, Retirement.IsReplaced);
        fleet.Run();
    }

    private void Retire(int node, Retirement cause)
    {
        fleet.Away($"n{node}", TimeSpan.FromSeconds(1));
        fleet.Submit(Retirements.DrainOf(MetaUnderTest.Node(node).Name, cause, fleet.State)!);
    }
}
