using Akka.Actor;
using ShardedKv.Actors.Placements;
using ShardedKv.Cluster.Allocation;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;

namespace ShardedKv.Cluster.Tests;

public sealed class FirstHomesTests
{
    private static readonly TimeSpan Start = TimeSpan.FromHours(1);

    private readonly FirstHomes _homes = new();

    [Theory]
    [InlineData(0, "n1"), InlineData(4, "n2"), InlineData(11, "n3")]
    public void A_shard_begins_where_its_group_is_led(int shard, string node) =>
        Assert.Equal(At(node), Of(shard, "n1 n2 n3", Start, "n1: 0 3 6 9", "n2:", "n3:"));

    /// <summary>Members of a cluster that starts come one after the other.</summary>
    [Theory]
    [InlineData("n3"), InlineData("n3 coming"), InlineData("n3 away:"), InlineData("n3 going:"), InlineData(null)]
    public void A_leader_whose_member_cannot_have_entities_yet_is_waited_for_once(string? leader)
    {
        string[] members = leader is null ? ["n1:", "n2:"] : ["n1:", "n2:", leader];

        Assert.Equal(Home.NotYet.Instance, Of(2, "n1 n2 n3", Start, members));
        Assert.Equal(At("n3"), Of(2, "n1 n2 n3", Start + TimeSpan.FromSeconds(1), "n1:", "n2:", "n3:"));

        var again = Start + TimeSpan.FromMinutes(1);
        Assert.Equal(Home.NotYet.Instance, Of(2, "n1 n2 n3", again, members));
        Assert.Equal(Home.Anywhere.Instance, Of(2, "n1 n2 n3", again + FirstHomes.WaitMax, members));
        Assert.Equal(Home.Anywhere.Instance, Of(5, "n1 n2 n3", again + TimeSpan.FromMinutes(1), members));
    }

    [Fact]
    public void Who_had_entities_meanwhile_is_waited_for_again()
    {
        Of(2, "n1 n2 n3", Start, "n1:", "n2:", "n3 coming");
        _homes.Look(Scene.Members("n1:", "n2:", "n3:"));

        Assert.Equal(Home.NotYet.Instance, Of(2, "n1 n2 n3", Start + TimeSpan.FromHours(1), "n1:", "n2:", "n3 going:"));
    }

    /// <summary>n3 stops: it has handed its leadership over to n1 a moment ago, and its entities are next.</summary>
    [Fact]
    public void From_a_node_that_stops_entities_go_where_leadership_has_gone()
    {
        var home = _homes.Of(
            new ShardId(2), Scene.Led("n1 n2 n3"), _ => new KvLeader(new NodeName("n1"), Scene.AddressOf("n1")), Scene.Members("n1:", "n2:", "n3"), Start);

        Assert.Equal(At("n1"), home);
    }

    [Fact]
    public void A_node_that_still_leads_while_it_stops_is_not_waited_for()
    {
        var home = _homes.Of(
            new ShardId(2), Scene.Led("n1 n2 n3"), _ => null, Scene.Members("n1:", "n2:"), Start, node => node.Value == "n3");

        Assert.Equal(Home.Anywhere.Instance, home);
    }

    [Fact]
    public void A_group_without_a_leader_gets_one_in_a_moment()
    {
        Assert.Equal(Home.NotYet.Instance, Of(2, "n1 n2 -", Start, "n1:", "n2:", "n3:"));
        Assert.Equal(At("n1"), Of(2, "n1 n2 n1", Start + TimeSpan.FromSeconds(1), "n1:", "n2:", "n3:"));
        Assert.Equal(Home.NotYet.Instance, Of(2, "n1 n2 -", Start + TimeSpan.FromHours(1), "n1:", "n2:", "n3:"));
        Assert.Equal(Home.Anywhere.Instance, Of(2, "n1 n2 -", Start + TimeSpan.FromHours(1) + FirstHomes.WaitMax, "n1:", "n2:", "n3:"));
    }

    [Fact]
    public void Where_the_leader_can_never_have_entities_any_place_will_do()
    {
        Assert.Equal(Home.Anywhere.Instance, Of(2, "n1 n2 n3", Start, "n1:", "n2:", "n3 other-role"));
        Assert.Equal(Home.Anywhere.Instance, Of(2, "n1 n2 n3", Start, "client1:", "client2:"));
    }

    private static Home.At At(string node) => new(Scene.AddressOf(node));

    private Home Of(int shard, string leaders, TimeSpan now, params string[] members) => _homes.Of(new ShardId(shard), Scene.Led(leaders), _ => null, Scene.Members(members), now);
}
