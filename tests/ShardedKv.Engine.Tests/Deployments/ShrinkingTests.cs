using System.Collections.Immutable;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Meta;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Deployments;
using ShardedKv.Engine.Drivers;
using ShardedKv.Engine.Meta;
using ShardedKv.Engine.Tests.Members;
using ShardedKv.Engine.Tests.Meta;
using ShardedKv.Raft;
using ShardedKv.Raft.Memberships;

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
        var older = fleet.State with { FeatureLevel = FeatureLevels.SmallClusters - 1 };
        Assert.NotNull(OperationRules.RefusalOnSubmission(older, DrainOf(3)));
    }

    [Theory]
    [InlineData(4, new[] { 1 }, "r2,r3,r4")]
    [InlineData(5, new[] { 5 }, "r1,r2,r3,r4")]
    [InlineData(5, new[] { 1, 4 }, "r2,r3,r5")]
    public void Founders_that_have_vanished_leave_the_cluster(int founders, int[] vanished, string voters)
    {
        var fleet = new Fleet(nodes: founders, groups: 1, founders: founders);
        var before = fleet.State.Placements;
        Array.ForEach(vanished, node => fleet.Away($"n{node}", TimeSpan.FromMinutes(9)));
        fleet.Run();
        Assert.Equal(before, fleet.State.Placements);

        fleet.Die(vanished);
        fleet.Run();

        Assert.Equal(voters, fleet.MembersOf(0));
        Assert.Equal(founders - vanished.Length, fleet.State.Nodes.Count);
        Assert.Empty(fleet.State.Operations);
    }

    [Fact]
    public void A_founder_that_has_vanished_is_replaced_if_a_node_is_free()
    {
        var fleet = new Fleet(nodes: 5, groups: 1, founders: 4);

        fleet.Die(4);
        fleet.Run();

        Assert.Equal("r1@n1 r2@n2 r3@n3 r8@n5", fleet.Text(0));
        Assert.Equal(4, fleet.State.Nodes.Count);
    }

    [Fact]
    public void The_meta_group_never_shrinks_below_three_by_itself()
    {
        var fleet = new Fleet(nodes: 3, groups: 1);
        fleet.Submit(new Join([[new NodeName("n1")]]));
        fleet.Submit(new Leave([new GroupId(1)]));
        fleet.Run();
        Assert.Equal([1, 0, 0], fleet.Held());

        fleet.Die(3);

        Assert.Empty(fleet.Run());
    }

    [Fact]
    public void A_vanished_voter_of_the_meta_group_holds_back_the_feature_level()
    {
        var fleet = new Fleet(nodes: 4, groups: 1, founders: 4, level: FeatureLevels.Oldest);
        var levels = fleet.State.Nodes.Keys.Take(3).ToDictionary(node => node, _ => FeatureLevels.Known);

        fleet.Die(4);

        Assert.IsNotType<RaiseLevel>(fleet.Next(facts: fleet.Facts with { FeatureLevels = levels }));
    }

    [Fact]
    public void The_meta_group_keeps_its_size_until_all_nodes_are_upgraded()
    {
        var fleet = new Fleet(nodes: 4, groups: 1, founders: 4, level: FeatureLevels.Deployments - 1);

        Assert.StartsWith("g0 has 4 replicas", OperationRules.RefusalOnSubmission(fleet.State, DrainOf(4)));
    }

    [Fact]
    public void A_drain_that_needs_a_dead_node_is_refused_and_moves_nothing()
    {
        var fleet = new Fleet(nodes: 4, groups: 4);
        var admission = new DrainAdmission(fleet.State);
        var before = fleet.State.Placements;
        fleet.Away("n2", TimeSpan.FromSeconds(1));
        var drain = fleet.Submit(DrainOf(4));

        admission.Check(fleet.State, [new NodeName("n2")]);
        fleet.Apply(fleet.Next(facts: fleet.Facts with { ImpossibleDrains = admission.Impossible }));
        fleet.Apply(fleet.Next(facts: fleet.Facts with { ImpossibleDrains = admission.Impossible }));

        var refused = Assert.IsType<OperationRefused>(fleet.State.OperationOf(drain)!.Outcome);
        Assert.Matches("n2 cannot be reached", refused.Reason);
        Assert.Equal(before, fleet.State.Placements);
    }

    [Fact]
    public void A_drain_that_was_possible_waits_for_a_node_that_fails_later()
    {
        var fleet = new Fleet(nodes: 4, groups: 4);
        var admission = new DrainAdmission(fleet.State);
        fleet.Submit(DrainOf(4));

        admission.Check(fleet.State, []);
        admission.Check(fleet.State, [new NodeName("n2")]);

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
    public void A_copy_that_does_not_fit_on_its_node_goes_to_another_as_soon_as_there_is_one()
    {
        // g1 is on n1, n2 and n3, so its replica on n3 can only go to n4.
        var fleet = new Fleet(nodes: 4, groups: 1);
        fleet.Idle.Add(new GroupId(1));
        var drain = fleet.Submit(DrainOf(3));
        fleet.Run();
        var disks = ImmutableDictionary<NodeName, DiskReport>.Empty
            .Add(new NodeName("n4"), DiskReport.Fine with { RefusesCopies = true });
        Assert.Null(fleet.Next(facts: fleet.Facts with { Disks = disks }));

        fleet.Add(5);
        Assert.Null(fleet.Next());
        fleet.Apply(fleet.Next(facts: fleet.Facts with { Disks = disks }));
        fleet.Idle.Clear();
        fleet.Run();

        Assert.IsType<OperationDone>(fleet.State.OperationOf(drain)!.Outcome);
        Assert.Equal(
            ["n1", "n2", "n5"], fleet.State.Placements[new GroupId(1)].Replicas.Select(replica => replica.Node.Value));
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
        Assert.EndsWith("has ended already", OperationRules.RefusalOnSubmission(fleet.State, new Cancel(move)));
        Assert.StartsWith(
            "there is no operation", OperationRules.RefusalOnSubmission(fleet.State, new Cancel(fleet.Meta.NewRequest())));
    }

    private static Drain DrainOf(params int[] nodes) => new([.. nodes.Select(node => MetaUnderTest.Node(node).Name)]);
}
