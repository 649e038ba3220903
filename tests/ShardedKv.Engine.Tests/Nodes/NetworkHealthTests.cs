using System.Collections.Immutable;
using System.Text.RegularExpressions;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Engine.Meta;
using ShardedKv.Engine.Network;
using ShardedKv.Engine.Nodes;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Tests.Nodes;

/// <summary>What n3 says about five nodes that form a chain, or a star around n5.</summary>
public sealed class NetworkHealthTests
{
    private const string ThroughIt = ", because other nodes reach each other only through it";

    private static readonly int[] All = [1, 2, 3, 4, 5];

    private readonly NetworkHealth _health = new();

    [Fact]
    public void A_needed_relay_is_named_as_soon_as_a_link_is_relayed()
    {
        Look(Meta(All, [1, 2, 3]), Star, time: 0);

        Assert.Equal($"the loss of n5 would stop g0{ThroughIt}", _health.Fragility);
    }

    [Fact]
    public void Every_needed_relay_is_named()
    {
        Look(Meta(All, All, [1, 2, 3]), Chain, time: 10_000);

        Assert.Matches("n2 would stop g1.* n3 would stop g0", _health.Fragility);
    }

    [Fact]
    public void A_drained_node_is_named_while_a_majority_needs_it_as_a_relay()
    {
        var meta = Meta([1, 2, 3, 4], [1, 2, 3]);

        Look(meta, Star, time: 10_000);
        var broken = _health.Fragility;
        _health.Update(meta, MapOf((_, _) => null, isCut: false), new MonotonicTime(11_000));

        Assert.Matches($"n5, which is drained.* g0{ThroughIt}", broken);
        Assert.Null(_health.Fragility);
    }

    [Fact]
    public void A_warning_of_missing_replicas_does_not_hide_a_needed_relay()
    {
        var before = _health.WithFragility("another warning");

        Look(Meta(All, [1, 2, 3]), Star, time: 0);

        Assert.Equal("another warning", before);
        Assert.Equal(_health.Fragility, _health.WithFragility(null));
        Assert.Equal(
            $"the loss of n5 would stop g0{ThroughIt}; another warning", _health.WithFragility("another warning"));
    }

    [Fact]
    public void A_warning_names_the_whole_route()
    {
        Look(Meta(All, All), Chain, time: 0);

        Assert.Equal(
            [
                "n1 and n3 cannot reach each other directly, so their messages go through n2",
                "n1 and n4 cannot reach each other directly, so their messages go through n2 and n3",
                "n1 and n5 cannot reach each other directly, so their messages go through n2, n3 and n4",
            ],
            _health.Warnings.Take(3));
    }

    [Theory]
    [InlineData(30_000, false, " (they can connect, so if this lasts, check the link's MTU)")]
    [InlineData(29_999, false, ""), InlineData(30_000, true, "")]
    public void A_link_that_connects_but_stays_relayed_points_to_the_MTU(long time, bool isCut, string hint)
    {
        Look(Meta(All, All), Star, time, isCut);

        Assert.Matches($"n1 and n2 .*through n5{Regex.Escape(hint)}$", _health.Warnings[0]);
    }

    private static int? Chain(int from, int to) => Math.Abs(to - from) == 1 ? null : from + Math.Sign(to - from);

    private static int? Star(int from, int to) => from == 5 || to == 5 ? null : 5;

    private static NodeName Name(int node) => new($"n{node}");

    /// <param name="via">Gives the first relay from one node to another, or null if their link works.</param>
    private static LinkMap MapOf(Func<int, int, int?> via, bool isCut)
    {
        return All.Where(node => node != 3).Aggregate(
            new LinkMap(Name(3)),
            (map, node) => map.With(Name(node), Link(3, node)).WithReport(
                Name(node),
                All.Where(to => to != node).ToImmutableSortedDictionary(Name, to => Link(node, to))));

        LinkState Link(int from, int to) => via(from, to) is { } relay
            ? new LinkState(Name(relay), null, CanRelay: false) { IsCut = isCut }
            : new LinkState(null, null, CanRelay: true);
    }

    /// <param name="groups">The nodes of g0, g1 and so on.</param>
    private static MetaState Meta(int[] nodes, params int[][] groups) => new(
        new ClusterId(Guid.NewGuid()),
        new StoreLimits(),
        2,
        9,
        nodes.Select(Name).ToImmutableSortedDictionary(name => name, name => new NodeRecord(name, default, "", "")),
        [],
        groups.Select(PlacementOf).ToImmutableSortedDictionary(placement => placement.Group, placement => placement),
        1,
        "",
        3,
        12);

    private static Placement PlacementOf(int[] nodes, int group) => new(
        new GroupId(group),
        1,
        [.. nodes.Select(node => new ReplicaPlacement(new ReplicaId((5 * group) + node), Name(node), default))]);

    /// <summary>The links break at time zero, and stay so until <paramref name="time"/>.</summary>
    private void Look(MetaState meta, Func<int, int, int?> via, long time, bool isCut = false)
    {
        var map = MapOf(via, isCut);
        _health.Update(meta, map, new MonotonicTime(0));
        _health.Update(meta, map, new MonotonicTime(time));
    }
}
