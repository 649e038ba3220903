using ShardedKv.Core.Configurations;

namespace ShardedKv.Engine.Tests.Members;

/// <summary>Where the leaders of a <see cref="SitedCluster"/> come to rest.</summary>
public sealed class LeaderPreferenceTests
{
    private const string Setting = "sharded-kv.preferred-leader-zone is ";

    [Theory]
    [InlineData(0, 30), InlineData(3, 30), InlineData(30, 150)]
    public void A_far_node_leads_nothing_and_the_near_ones_share_the_groups(int near, int far)
    {
        var cluster = Settled(new() { Near = near, Far = far });

        Assert.Equal(("2 2 0", 1), (cluster.Led, cluster.MetaLeader));
    }

    [Theory]
    [InlineData(0, 3), InlineData(1, 12), InlineData(150, 150), InlineData(100, 130)]
    [InlineData(1, null), InlineData(null, 100)]
    public void Small_or_unknown_differences_change_nothing(int? near, int? far)
    {
        var cluster = Settled(new() { Near = near, Far = far });

        Assert.Equal(("1 1 2", 3, 2), (cluster.Led, cluster.MetaLeader, cluster.Moves));
    }

    [Fact]
    public void Slow_samples_that_do_not_last_change_nothing()
    {
        var cluster = new SitedCluster();

        for (var round = 0; round < 5; round++)
        {
            cluster.Far = 400;
            cluster.Pass(14);
            cluster.Far = 1;
            cluster.Pass(1);
        }

        Assert.Equal(("1 1 2", 3, 2), (cluster.Led, cluster.MetaLeader, cluster.Moves));
    }

    [Theory]
    [InlineData(1, "1 1 2"), InlineData(30, "2 2 0")]
    public void Between_the_margins_a_node_neither_gets_nor_loses_leaders(int before, string led)
    {
        var cluster = Settled(new() { Far = before });

        cluster.Far = 18;
        cluster.Pass(60);

        Assert.Equal(led, cluster.Led);
    }

    [Fact]
    public void A_far_node_that_wins_elections_soon_hands_over()
    {
        var cluster = Settled(new() { Far = 100 });

        cluster.Elect(group: 0, node: 3);
        cluster.Elect(group: 1, node: 3);
        cluster.Pass(12);

        Assert.Equal(("2 2 0", 1), (cluster.Led, cluster.MetaLeader));
    }

    [Theory]
    [InlineData(2, "4 0 0", 2), InlineData(3, "2 2 0", 0)]
    public void A_restart_gives_the_far_node_nothing(int node, string meanwhile, int moves)
    {
        var cluster = Settled(new() { Far = 100 });
        var before = cluster.Moves;

        cluster.Crash(node);
        cluster.Pass(30);
        Assert.Equal(meanwhile, cluster.Led);
        cluster.Down.Clear();
        cluster.Pass(30);

        Assert.Equal(("2 2 0", moves), (cluster.Led, cluster.Moves - before));
    }

    [Fact]
    public void The_far_node_keeps_its_leaders_while_the_near_disks_are_full()
    {
        var cluster = Settled(new() { Far = 100 });
        cluster.Full.UnionWith([1, 2]);
        cluster.Pass(3);

        cluster.Elect(group: 1, node: 3);
        var (led, moves) = (cluster.Led, cluster.Moves);
        cluster.Pass(30);

        Assert.Equal((led, moves), (cluster.Led, cluster.Moves));
    }

    [Fact]
    public void The_balancer_neither_uses_the_far_node_nor_misses_it()
    {
        var cluster = Settled(new() { Far = 100, Rate = 1_000 });

        Assert.Equal("2 2 0", cluster.Led);
        Assert.Equal("The load and the data are balanced.", cluster[cluster.MetaLeader].Controller?.BalanceState);
    }

    [Theory]
    [InlineData(100, ",,", 3, 0), InlineData(100, ",,", 2, 1), InlineData(1, "a,a,a", 2, 0)]
    public void Entities_draw_a_leader_only_to_a_well_placed_node(int far, string preferred, int node, int moves)
    {
        var cluster = Settled(new(preferred: preferred) { Far = far });
        var before = cluster.Moves;

        cluster.Wish(node);

        Assert.Equal(moves, cluster.Moves - before);
    }

    [Theory]
    [InlineData(",,", 0, 1), InlineData("c,c,c", 2, 1)]
    public void A_node_ranks_its_successors_by_zone_and_then_by_distance(string preferred, int second, int third)
    {
        var ranks = Settled(new(preferred: preferred) { Far = 100 })[1].SuccessorRanks;

        Assert.Equal((second, third), (ranks[new NodeName("n2")], ranks[new NodeName("n3")]));
    }

    [Fact]
    public void Without_spreading_leaders_stay_where_they_were_elected() =>
        Assert.Equal(0, Settled(new(spreadsLeaders: false) { Far = 100 }).Moves);

    [Theory]
    [InlineData("a,b,c", "b,b,b", 1, "0 4 0", 2), InlineData("a,a,c", "a,a,a", 1, "2 2 0", 1)]
    [InlineData("a,b,c", "c,c,c", 100, "0 0 4", 3), InlineData("a,b,b", "b,b,b", 100, "0 4 0", 2)]
    public void The_preferred_zone_leads_and_distance_counts_only_within_it(
        string zones, string preferred, int far, string led, int metaLeader)
    {
        var cluster = Settled(new(zones, preferred) { Far = far });

        Assert.Equal(
            (led, metaLeader, null), (cluster.Led, cluster.MetaLeader, cluster[metaLeader].Controller!.ZoneWarning));
    }

    [Fact]
    public void Others_lead_while_the_preferred_zone_is_down()
    {
        var cluster = Settled(new(preferred: "b,b,b"));

        cluster.Crash(2);
        cluster.Pass(30);
        Assert.Equal("2 0 2", cluster.Led);
        cluster.Down.Clear();
        cluster.Pass(30);

        Assert.Equal(("0 4 0", 2), (cluster.Led, cluster.MetaLeader));
    }

    [Theory]
    [InlineData("x,x,x", "1 1 2", "'x', but no node has that sharded-kv.node.zone, so no zone is preferred.")]
    [InlineData(
        "B,B,B", "1 1 2", "'B', but the zone of n2 is 'b'. Letter case matters, so that node is not preferred.")]
    [InlineData(
        "c,c,a",
        "1 1 2",
        "'c' on n1, n2 but 'a' on n3. Give all nodes the same value; until then, no zone is preferred.")]
    [InlineData(
        "b,,",
        "0 4 0",
        "'b' on n1 but not set on n2, n3. Give all nodes the same value; until then, 'b' is preferred only while a "
        + "node that names it runs.")]
    public void A_mistake_in_the_preferred_zone_is_named(string preferred, string led, string warning)
    {
        var cluster = Settled(new(preferred: preferred));

        Assert.Equal((led, Setting + warning), (cluster.Led, cluster[cluster.MetaLeader].Controller!.ZoneWarning));
    }

    /// <summary>Gives the leaders time to move, and checks that they then stay.</summary>
    [Theory]
    [InlineData(900, 100, 1, "4 0 0"), InlineData(700, 300, 1, "1 1 2"), InlineData(50, 0, 1, "1 1 2")]
    [InlineData(0, 1_000, 1, "0 0 4"), InlineData(0, 1_000, 100, "2 2 0")]
    public void A_node_that_makes_nearly_all_writes_leads_unless_it_is_far(int first, int third, int far, string led)
    {
        var cluster = Settled(new() { Persisted = [first, 0, third], Far = far, Rate = 1_000 });

        Assert.Equal(led, cluster.Led);
    }

    [Fact]
    public void Leaders_stay_with_their_writer_through_a_pause_and_are_spread_when_others_write_too()
    {
        var cluster = Settled(new() { Persisted = [1_000, 0, 0] });
        var moves = cluster.Moves;
        foreach (var persisted in new double[][] { [0, 0, 0], [600, 400, 0], [0, 1_000, 0], [1_000, 0, 0] })
        {
            cluster.Persisted = persisted;
            cluster.Pass(20);
        }

        Assert.Equal((moves, 3), (cluster.Moves, cluster.MetaLeader));
        cluster.Persisted = [400, 300, 300];
        cluster.Pass(20);
        Assert.Equal("2 1 1", Settled(cluster).Led);
    }

    private static SitedCluster Settled(SitedCluster cluster)
    {
        cluster.Pass(40);
        var moves = cluster.Moves;
        cluster.Pass(60);
        Assert.Equal(moves, cluster.Moves);
        return cluster;
    }
}
