using ShardedKv.Core.Configurations;
using ShardedKv.Core.Groups;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Meta;
using ShardedKv.Engine.Deployments;
using ShardedKv.Engine.Tests.Members;
using ShardedKv.Engine.Tests.Meta;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Tests.Deployments;

/// <summary>Clusters that become smaller, and operations that are taken back.</summary>
public sealed class ShrinkingTests
{
    [Theory]
    [InlineData(1, 2, false), InlineData(4, 5, false), InlineData(5, 1, true), InlineData(2, 4, true)]
    public void Five_founders_shrink_to_three_nodes(int first, int second, bool isFirstDead)
    {
        var fleet = new Fleet(nodes: 5, groups: 5, founders: 5);
        if (isFirstDead)
        {
            fleet.Away($"n{first}", TimeSpan.FromMinutes(1));
        }

        var drain = fleet.Submit(DrainOf(first, second));
        fleet.Run();

        Assert.IsType<OperationDone>(fleet.State.OperationOf(drain)!.Outcome);
        Assert.Equal(3, fleet.State.Nodes.Count);
        Assert.All(fleet.State.Placements.Values, placement =>
            Assert.Equal(Membership.Of(placement.Replicas.Select(replica => replica.Replica)).ToString(),
                fleet.MembersOf(placement.Group.Value)));
        Assert.All(fleet.State.Placements.Values, placement => Assert.Equal(3, placement.Replicas.Length));
        Assert.Equal(fleet.State.Placements, MetaStateCodec.Decode(MetaStateCodec.Encode(fleet.State)).Placements);
        Assert.NotNull(OperationRules.FaultOnSubmission(fleet.State, DrainOf(3)));
    }

    [Fact]
    public void The_meta_group_keeps_its_size_until_all_nodes_are_upgraded()
    {
        var fleet = new Fleet(nodes: 4, groups: 1, founders: 4, level: FeatureLevels.Deployments - 1);

        Assert.StartsWith("g0 has 4 replicas", OperationRules.FaultOnSubmission(fleet.State, DrainOf(4)));
    }

    [Fact]
    public void A_drain_that_needs_a_dead_node_is_refused_and_moves_nothing()
    {
        var fleet = new Fleet(nodes: 4, groups: 4);
        var admission = new DrainAdmission(fleet.State);
        var before = fleet.State.Placements;
        fleet.Away("n2", TimeSpan.FromSeconds(1));
        var drain = fleet.Submit(DrainOf(4));

        admission.Look(fleet.State, [new NodeName("n2")]);
        fleet.Apply(fleet.Next(facts: fleet.Facts with { ImpossibleDrains = admission.Impossible }));
        fleet.Apply(fleet.Next(facts: fleet.Facts with { ImpossibleDrains = admission.Impossible }));

        var refused = Assert.IsType<OperationRefused>(fleet.State.OperationOf(drain)!.Outcome);
        Assert.EndsWith("n2 cannot be reached, so start or replace that node first", refused.Reason);
        Assert.Equal(before, fleet.State.Placements);
    }

    [Fact]
    public void A_drain_that_was_possible_waits_for_a_node_that_fails_later()
    {
        var fleet = new Fleet(nodes: 4, groups: 4);
        var admission = new DrainAdmission(fleet.State);
        fleet.Submit(DrainOf(4));

        admission.Look(fleet.State, []);
        admission.Look(fleet.State, [new NodeName("n2")]);

        Assert.Empty(admission.Impossible);
    }

    [Fact]
    public void After_a_cancelled_drain_the_dead_node_that_was_to_take_over_can_be_drained()
    {
        // g3 is on n3, n4 and n1, so its replica on n4 goes to n2.
        var fleet = new Fleet(nodes: 4, groups: 3);
        fleet.Idle.Add(new GroupId(3));
        var drain = fleet.Submit(DrainOf(4));
        fleet.Run();
        fleet.Away("n2", TimeSpan.FromMinutes(1));
        fleet.Idle.Clear();
        fleet.Run();
        Assert.True(fleet.State.OperationOf(drain)!.IsPending);

        var cancel = fleet.Submit(new Cancel(drain));
        fleet.Submit(DrainOf(2));
        fleet.Run();

        Assert.Equal(new OperationRefused("it was cancelled"), fleet.State.OperationOf(drain)!.Outcome);
        Assert.IsType<OperationDone>(fleet.State.OperationOf(cancel)!.Outcome);
        Assert.Equal(["n1", "n3", "n4"], fleet.State.Nodes.Keys.Select(node => node.Value));
        Assert.Equal("r10@n3 r11@n4 r12@n1", fleet.Text(3));
        Assert.Equal("r10,r11,r12", fleet.MembersOf(3));
    }

    [Fact]
    public void A_cancelled_move_leaves_its_shard_and_no_plan()
    {
        var fleet = new Fleet(nodes: 3, groups: 2);
        var shards = fleet.State.LastConfiguration().Shards;
        var move = fleet.Submit(new Move(new ShardId(0), new GroupId(2)));
        while (fleet.State.Planned is null)
        {
            Assert.NotNull(fleet.Apply(fleet.Next()));
        }

        fleet.Submit(new Cancel(move));
        fleet.Run();

        Assert.Null(fleet.State.Planned);
        Assert.Equal<ShardAssignment>(shards, fleet.State.LastConfiguration().Shards);
        Assert.EndsWith("has ended already", OperationRules.FaultOnSubmission(fleet.State, new Cancel(move)));
        Assert.StartsWith(
            "there is no operation", OperationRules.FaultOnSubmission(fleet.State, new Cancel(fleet.Meta.NewRequest())));
    }

    private static Drain DrainOf(params int[] nodes) => new([.. nodes.Select(node => MetaUnderTest.Node(node).Name)]);
}
