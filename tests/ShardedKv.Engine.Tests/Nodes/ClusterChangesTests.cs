using ShardedKv.Core.Configurations;
using ShardedKv.Engine.Nodes;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Tests.Nodes;

public class ClusterChangesTests
{
    private readonly ClusterChanges _changes = new(startWait: TimeSpan.FromSeconds(5));

    [Fact]
    public void A_node_is_named_once_when_it_goes_down_and_once_when_it_is_back()
    {
        Assert.Equal(["Node n2 is up. This node reaches 2 of 2 nodes, including itself."], Nodes(0, isUp: true));
        Assert.Empty(Nodes(1, isUp: true));
        Assert.Matches("n2 is down.* 1 of 2", Assert.Single(Nodes(2, isUp: false)));
        Assert.Empty(Nodes(600, isUp: false));
        Assert.Equal(["Node n2 is back. This node reaches 2 of 2 nodes, including itself."], Nodes(601, isUp: true));
    }

    [Fact]
    public void An_orderly_stop_is_told_from_a_later_crash()
    {
        Nodes(0, isUp: true);
        _changes.RecordStopping(new("n2"), isStopping: true);
        Assert.StartsWith("Node n2 has stopped.", Assert.Single(Nodes(1, isUp: false)), StringComparison.Ordinal);

        _changes.RecordStopping(new("n2"), isStopping: false);
        Nodes(2, isUp: true);
        Assert.StartsWith("Node n2 is down", Assert.Single(Nodes(3, isUp: false)), StringComparison.Ordinal);
    }

    [Fact]
    public void A_node_that_never_connects_is_down_once_it_has_had_time_to()
    {
        Assert.Empty(Nodes(0, isUp: false));
        Assert.Empty(Nodes(4, isUp: false));
        Assert.StartsWith("Node n2 is down", Assert.Single(Nodes(5, isUp: false)), StringComparison.Ordinal);
    }

    [Fact]
    public void Of_a_short_election_only_the_result_is_logged_and_a_long_one_is_logged_once()
    {
        Assert.Equal(["Node n1 now leads group g1."], Leaders(0, "n1"));
        Assert.Empty(Leaders(1, [null]));
        Assert.Equal(["Node n2 now leads group g1."], Leaders(2, "n2"));
        Assert.Empty(Leaders(3, [null]));
        Assert.StartsWith("Group g1 has no leader", Assert.Single(Leaders(5, [null])), StringComparison.Ordinal);
        Assert.Empty(Leaders(600, [null]));
        Assert.Equal(["Node n2 now leads group g1."], Leaders(601, "n2"));
    }

    [Fact]
    public void A_group_that_never_gets_a_leader_is_logged()
    {
        Assert.Empty(Leaders(0, [null]));
        Assert.Empty(Leaders(6, [null]));
        Assert.Single(Leaders(7, [null]));
    }

    [Fact]
    public void A_thousand_groups_take_one_short_line_for_each_leader()
    {
        var led = Leaders(0, [.. Enumerable.Range(0, 1000).Select(group => group % 2 == 0 ? "n1" : "n2")]);
        Leaders(1, new string?[1000]);
        var lost = Leaders(3, new string?[1000]);

        Assert.Equal(2, led.Length);
        Assert.EndsWith("g37, g39 and 480 more.", led[0], StringComparison.Ordinal);
        Assert.Contains("g19, g20 and 980 more have no leader", Assert.Single(lost), StringComparison.Ordinal);
    }

    private static MonotonicTime At(int second) => new(second * 1000L);

    private string[] Nodes(int second, bool isUp) =>
    [
        .. _changes.CheckNodes(new Dictionary<NodeName, bool> { [new("n2")] = isUp }, At(second))
            .Select(line => line.Text),
    ];

    /// <param name="leaders">Of g1, g2 and so on.</param>
    private string[] Leaders(int second, params string?[] leaders)
    {
        var known = leaders.Index().ToDictionary(
            one => new GroupId(one.Index + 1), one => one.Item is null ? (NodeName?)null : new NodeName(one.Item));
        return [.. _changes.CheckLeaders(known, At(second)).Select(line => line.Text)];
    }
}
