using ShardedKv.Core.Configurations;
using ShardedKv.Core.Meta;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Controller;
using ShardedKv.Engine.Deployments;
using ShardedKv.Engine.Meta;
using ShardedKv.Engine.Tests.Formats;
using ShardedKv.Engine.Tests.Members;
using ShardedKv.Raft;
using ShardedKv.Raft.Memberships;

namespace ShardedKv.Engine.Tests.Deployments;

/// <summary>A group's votes move without ever needing both of two nodes for long.</summary>
public sealed class SwitchoverTests
{
    private static readonly NodeName First = new("n1"), Second = new("n2");

    [Theory, InlineData(FeatureLevels.Switchovers, false), InlineData(FeatureLevels.Switchovers - 1, true)]
    public void Both_standbys_are_promoted_in_one_change_once_the_level_allows_it(int level, bool passesTwo)
    {
        var fleet = OneAndStandby(level);

        fleet.Add(3);

        Assert.Equal(passesTwo, VoterCounts(fleet).Contains(2));
        Assert.Equal(["r1,r3,r5", "r2,r4,r6"], Members(fleet));
    }

    [Fact]
    public void Three_voters_are_drained_to_one_in_one_change()
    {
        var fleet = new Fleet(nodes: 3, groups: 1, auto: true);

        fleet.Submit(new Drain([First, Second]));

        Assert.Equal([1, 3], VoterCounts(fleet).Order());
    }

    [Theory, InlineData(false), InlineData(true)]
    public void A_standby_stays_one_if_its_partner_is_drained_or_retired_before_they_vote(bool isRetired)
    {
        var fleet = OneAndStandby();
        fleet.Add(3);
        while (fleet.State.Placements.Values.Any(placement => placement.Replicas.Length < 3))
        {
            fleet.Apply(fleet.Next());
        }

        Assert.Null(fleet.Next());
        fleet.Away("n2", TimeSpan.FromMinutes(1));
        fleet.Submit(new Drain([Second]) { Retirement = isRetired ? Retirement.IsReplaced : null });

        Assert.Equal([1], VoterCounts(fleet));
        Assert.Equal(["r1 learning r5", "r2 learning r6"], Members(fleet));
    }

    [Fact]
    public void An_operators_group_is_not_formed_on_standbys_before_they_vote()
    {
        var fleet = OneAndStandby();
        fleet.Add(3);
        fleet.Submit(new JoinAuto(1, 3));

        while (fleet.Apply(fleet.Next()) is not null)
        {
            Assert.Single(fleet.State.DataGroups());
        }

        fleet.Run();
        Assert.True(fleet.State.DataGroups().Length > 1);
    }

    [Fact]
    public void A_temporary_node_waits_for_the_drain_of_another_that_stops_with_it()
    {
        var fleet = new Fleet(nodes: 3, groups: 1);
        var node = new NodeInFleet(fleet, 3, new HostTraits { IsTemporary = true });
        node.Stopping.UnionWith([Second, new NodeName("n3")]);

        node.Pass();

        Assert.True(node.Node.Departure.MustWait);
    }

    [Fact]
    public void A_large_meta_group_drops_a_voter_that_is_down_before_a_drained_one_that_runs()
    {
        var fleet = new Fleet(nodes: 5, groups: 1, founders: 5);
        fleet.Away("n1", TimeSpan.FromSeconds(1));

        fleet.Submit(new Drain([new NodeName("n5")]));
        while (fleet.State.Placements[MetaState.MetaGroup].Staying.Count() == 5)
        {
            Assert.NotNull(fleet.Apply(fleet.Next()));
        }

        Assert.Equal("r1@n1- r2@n2 r3@n3 r4@n4 r5@n5", fleet.Text(0));
    }

    [Fact]
    public void A_lasting_voter_that_stops_changes_places_with_its_standby_and_both_keep_their_replicas()
    {
        var fleet = OneAndStandby();

        fleet.Stopping.Add(First);
        fleet.Run();
        Assert.Equal(["r3 learning r1", "r4 learning r2"], Members(fleet));

        fleet.Stopping.Clear();
        Assert.Empty(fleet.Run());
        fleet.Stopping.Add(Second);
        fleet.Run();
        Assert.Equal(["r1 learning r3", "r2 learning r4"], Members(fleet));
    }

    [Fact]
    public void No_vote_moves_while_one_copy_is_behind_or_the_standby_may_be_stopping_too()
    {
        var fleet = OneAndStandby();
        fleet.Stopping.Add(First);

        Assert.Null(fleet.Next(facts: fleet.Facts with { CaughtUp = new HashSet<ReplicaId> { new(3) } }));
        Assert.Null(fleet.Next(facts: fleet.Facts with { SinceLastStop = TimeSpan.Zero }));
        fleet.Stopping.Add(Second);
        Assert.Null(fleet.Next());
    }

    [Fact]
    public void An_interrupted_switchover_is_completed()
    {
        var fleet = OneAndStandby();
        fleet.Stopping.Add(First);
        fleet.Apply(fleet.Next());

        fleet.Stopping.Clear();
        fleet.Run();

        Assert.Equal(["r3 learning r1", "r4 learning r2"], Members(fleet));
    }

    [Fact]
    public void The_placement_follows_a_group_whose_standby_turns_out_to_have_the_vote()
    {
        var (fleet, group, standby) = (OneAndStandby(), new GroupId(1), new ReplicaId(4));
        var members = fleet.Facts.Members.ToDictionary();
        members[group] = new GroupMembersFact(standby, Membership.Of([standby]), fleet.State.Placements[group].Version);

        fleet.Apply(fleet.Next(facts: fleet.Facts with { Members = members }));

        Assert.Equal("r2@n1- r4@n2", fleet.Text(1));
    }

    [Theory, InlineData(FeatureLevels.Switchovers, true), InlineData(FeatureLevels.Switchovers - 1, false)]
    public void The_voter_waits_for_the_switchover_if_the_level_has_it_and_otherwise_warns(int level, bool waits)
    {
        var fleet = OneAndStandby(level);
        var voter = new NodeInFleet(fleet, 1, new HostTraits());
        voter.Stopping.Add(First);
        fleet.Stopping.Add(First);
        voter.Pass();
        Assert.Equal(waits, voter.Node.Departure.MustWait);

        fleet.Run();
        voter.Pass();

        Assert.False(voter.Node.Departure.MustWait);
        Assert.Equal(waits, voter.Node.Departure.Problem is null);
    }

    [Fact]
    public void The_new_commands_keep_their_bytes_and_need_the_level()
    {
        var (id, group) = (new RequestId(new Guid(1, 0, 0, new byte[8])), new GroupId(2));
        (MetaCommand, string)[] stored =
        [
            (new PlaceReplica(id, 1, group, 3, Second, null) { AlsoPromoted = new ReplicaId(5) },
                "0801121000000001000000000000000000000000620C08011002180322026E3238057838"),
            (new DropReplica(id, 1, group, 3, new ReplicaId(4), null) { AlsoDropped = new ReplicaId(5) },
                "080112100000000100000000000000000000000078389A010A08011002180320043005"),
            (new RemoveReplica(id, 1, group, 3, new ReplicaId(4)) { BecomesStandby = true },
                "08011210000000010000000000000000000000006A0A080110021803200428017838"),
        ];

        foreach (var (command, bytes) in stored)
        {
            KeptBytesTests.Kept(MetaCommandCodec.Encode(command), bytes);
            Assert.Equal(command, MetaCommandCodec.Decode(Convert.FromHexString(bytes)));
            Assert.Equal(FeatureLevels.Switchovers, MetaCommandCodec.LevelOf(command));
        }
    }

    private static Fleet OneAndStandby(int level = FeatureLevels.Known)
    {
        var fleet = new Fleet(nodes: 1, groups: 1, auto: true, level: level);
        fleet.Add(2);
        fleet.Run();
        return fleet;
    }

    private static string[] Members(Fleet fleet) => [fleet.MembersOf(0), fleet.MembersOf(1)];

    /// <summary>Runs the cluster to its end, and returns every number of voters that a group has had on the way.
    /// </summary>
    private static HashSet<int> VoterCounts(Fleet fleet)
    {
        HashSet<int> counts = [];
        do
        {
            counts.UnionWith(fleet.Facts.Members.Values.Select(fact => fact.Members.Voters.Length));
        }
        while (fleet.Update() || fleet.Apply(fleet.Next()) is not null);
        return counts;
    }
}
