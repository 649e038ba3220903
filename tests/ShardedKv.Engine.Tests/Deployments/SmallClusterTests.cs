using ShardedKv.Core.Configurations;
using ShardedKv.Core.Meta;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Members;
using ShardedKv.Engine.Meta;
using ShardedKv.Engine.Tests.Formats;
using ShardedKv.Engine.Tests.Members;
using ShardedKv.Engine.Tests.Meta;
using ShardedKv.Raft;
using ShardedKv.Raft.Memberships;

namespace ShardedKv.Engine.Tests.Deployments;

/// <summary>Clusters that grow from one node, and are drained to one.</summary>
public sealed class SmallClusterTests
{
    /// <summary>The voter n1 and its standby n2, as level 53 stores them. These bytes must never change.</summary>
    private const string StoredState =
        "08011210AAAAAAAA0000000000000000000000011A13088020108080401880DDDB01208020288080042001280930013A056E312F"
        + "743140024805523D0A026E311210000000010000000000000000000000001A0E3132372E302E302E313A39313031221568747470"
        + "3A2F2F3132372E302E302E313A39323031523D0A026E321210000000020000000000000000000000001A0E3132372E302E302E31"
        + "3A393130322215687474703A2F2F3132372E302E302E313A393230325A3810021A18080112026E311A1000000001000000000000"
        + "000000000000321A080312026E321A100000000200000000000000000000000028015A3A080110021A18080212026E311A100000"
        + "0001000000000000000000000000321A080412026E321A10000000020000000000000000000000002801620E080110011A081080"
        + "8080801020017835";

    private const string StoredCommand =
        "0801121000000001000000000000000000000000620C08011002180322026E3230017835";

    [Fact]
    public void The_second_node_keeps_a_copy_and_votes_with_the_same_replica_once_a_third_has_caught_up()
    {
        var fleet = OneAndStandby();
        Assert.Equal(["r1 learning r3", "r2 learning r4"], Members(fleet));

        fleet.Add(3);
        while (fleet.Apply(fleet.Next(facts: fleet.Facts with { CaughtUp = new HashSet<ReplicaId>() })) is not null)
        {
            fleet.Update();
        }

        Assert.Equal(["r1 learning r3,r5", "r2 learning r4,r6"], Members(fleet));
        fleet.Run();
        Assert.Equal(["r1,r3,r5", "r2,r4,r6"], Members(fleet)[..2]);
        Assert.Equal(3, fleet.State.DataGroups().Length);
    }

    [Fact]
    public void A_lost_standby_stops_nothing_and_is_forgotten()
    {
        var fleet = OneAndStandby();

        fleet.Die(2);
        fleet.Run();

        Assert.Equal(["r1", "r2"], Members(fleet));
        Assert.Single(fleet.State.Nodes);
    }

    [Fact]
    public void The_setting_gives_the_second_node_a_vote_and_turning_it_off_takes_none_away()
    {
        var fleet = OneAndStandby();

        fleet.SecondNodeVotes = true;
        fleet.Run();
        fleet.SecondNodeVotes = false;
        fleet.Run();

        Assert.Equal(["r1,r3", "r2,r4"], Members(fleet)[..2]);
    }

    [Theory, InlineData(false), InlineData(true)]
    public void The_standby_takes_over_from_a_voter_that_leaves(bool handsOver)
    {
        var fleet = OneAndStandby();

        fleet.Stopping.Add(new NodeName("n1"));
        fleet.Submit(DrainOf(1) with { Retirement = handsOver ? Retirement.HandsOver : null });
        fleet.Run();

        Assert.Equal(["r3", "r4"], Members(fleet));
    }

    [Fact]
    public void A_leader_does_not_follow_a_placement_from_before_its_promotion()
    {
        var before = OneAndStandby().State.Placements[new GroupId(1)];

        Assert.Null(GroupMembers.Next(before, Membership.Of([new ReplicaId(4)]), _ => true));
    }

    [Theory, InlineData(false), InlineData(true)]
    public void A_cluster_is_drained_to_one_node_and_grows_back(bool auto)
    {
        var fleet = new Fleet(nodes: 5, groups: 5, auto, founders: 5);

        fleet.Submit(DrainOf(1, 2, 4, 5));
        fleet.Run();
        Assert.Equal([1], Sizes(fleet));
        Assert.NotNull(OperationRules.RefusalOnSubmission(fleet.State, DrainOf(3)));

        int[][] sizes = [[1], [3], [3], [5, 3]];
        foreach (var (place, expected) in sizes.Index())
        {
            fleet.Add(6 + place);
            fleet.Run();
            Assert.Equal(expected, Sizes(fleet));
        }
    }

    [Fact]
    public void A_node_that_joins_the_rest_of_a_larger_cluster_gets_no_vote_to_even_out_its_groups()
    {
        var fleet = new Fleet(nodes: 3, groups: 3, auto: true);
        fleet.Submit(DrainOf(2, 3));
        fleet.Run();

        fleet.Add(4);
        fleet.Run();

        Assert.Equal([3, 0], fleet.Held());
    }

    [Fact]
    public void A_single_voter_does_not_hand_over_to_a_standby_that_may_be_stopping_with_it()
    {
        var fleet = OneAndStandby();
        fleet.Stopping.Add(new NodeName("n1"));
        fleet.Submit(DrainOf(1) with { Retirement = Retirement.HandsOver });

        Assert.Null(fleet.Next(facts: fleet.Facts with { SinceLastStop = TimeSpan.Zero }));
    }

    [Fact]
    public void A_silent_node_keeps_its_vote_until_it_is_drained()
    {
        var fleet = new Fleet(nodes: 3, groups: 1);
        fleet.Die(3);
        fleet.Submit(DrainOf(3) with { Retirement = Retirement.IsReplaced });
        fleet.Run();
        Assert.Equal([3], Sizes(fleet));

        fleet.Submit(DrainOf(3));
        fleet.Run();

        Assert.Equal([2], Sizes(fleet));
    }

    [Fact]
    public void No_vote_is_given_up_while_the_others_would_have_no_majority_or_may_be_stopping_too()
    {
        var fleet = new Fleet(nodes: 3, groups: 1);
        fleet.Submit(DrainOf(3) with { Retirement = Retirement.HandsOver });
        fleet.Stopping.Add(new NodeName("n3"));
        var stopping = fleet.Facts;

        Assert.Null(fleet.Next(facts: stopping with { SinceLastStop = TimeSpan.Zero }));
        Assert.Null(fleet.Next(facts: stopping with { Stopping = new HashSet<NodeName> { new("n2"), new("n3") } }));
        fleet.Away("n2", TimeSpan.FromSeconds(1));
        Assert.Null(fleet.Next(facts: stopping));
        fleet.Return(2);
        fleet.Run();
        Assert.Equal([2], Sizes(fleet));
    }

    [Fact]
    public void A_voter_that_is_lost_while_another_is_dropped_is_still_replaced()
    {
        var fleet = new Fleet(nodes: 3, groups: 1);
        fleet.Idle.UnionWith(fleet.State.Placements.Keys);
        fleet.Submit(DrainOf(3));
        fleet.Run();

        fleet.Die(2);
        fleet.Add(4);
        fleet.Run();

        Assert.Equal("r4@n1 r5@n2- r8@n4 r6@n3-", fleet.Text(1));
    }

    [Fact]
    public void A_third_node_that_dies_before_it_votes_can_be_drained()
    {
        var fleet = new Fleet(nodes: 2, groups: 2, auto: true);
        fleet.Idle.UnionWith(fleet.State.Placements.Keys);
        fleet.Add(3);
        while (fleet.State.Placements.Values.Any(placement => placement.Replicas.Length < 3))
        {
            fleet.Apply(fleet.Next());
        }

        fleet.Away("n3", TimeSpan.FromMinutes(1));
        fleet.Idle.Clear();
        var drain = fleet.Submit(DrainOf(3));
        fleet.Run();

        Assert.IsType<OperationDone>(fleet.State.OperationOf(drain)!.Outcome);
        Assert.Equal([2], Sizes(fleet));
    }

    [Fact]
    public void The_stored_state_and_command_open_whole()
    {
        var state = MetaStateCodec.Decode(Convert.FromHexString(StoredState));
        var id = new RequestId(new Guid(1, 0, 0, new byte[8]));
        var place = new PlaceReplica(id, 1, new GroupId(2), 3, new NodeName("n2"), null) { IsStandby = true };

        Assert.All(state.Placements.Values, placement =>
            Assert.Equal("n2", Assert.Single(placement.Standbys).Node.Value));
        KeptBytesTests.Kept(MetaStateCodec.Encode(state), StoredState);
        KeptBytesTests.Kept(MetaCommandCodec.Encode(place), StoredCommand);
        Assert.Equal(place, MetaCommandCodec.Decode(Convert.FromHexString(StoredCommand)));
    }

    [Fact]
    public void A_group_with_two_replicas_in_one_zone_moves_one_to_a_zone_that_has_come()
    {
        var fleet = new Fleet(nodes: 3, groups: 3, auto: true, zones: ["a", "a", "b"]);

        fleet.Add(4, "c");
        fleet.Run();

        Assert.All(fleet.State.Placements.Values, placement =>
            Assert.Distinct(placement.Replicas.Select(replica => fleet.State.Nodes[replica.Node].Zone)));
    }

    private static Fleet OneAndStandby()
    {
        var fleet = new Fleet(nodes: 1, groups: 1, auto: true);
        fleet.Add(2);
        fleet.Run();
        return fleet;
    }

    private static string[] Members(Fleet fleet) =>
        [.. fleet.State.Placements.Keys.Select(group => fleet.MembersOf(group.Value))];

    private static int[] Sizes(Fleet fleet) =>
        [.. fleet.State.Placements.Values.Select(placement => placement.Replicas.Length).Distinct()];

    private static Drain DrainOf(params int[] nodes) => new([.. nodes.Select(node => MetaUnderTest.Node(node).Name)]);
}
