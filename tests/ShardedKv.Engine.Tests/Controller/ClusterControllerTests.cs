using ShardedKv.Core.Configurations;
using ShardedKv.Engine.Controller;
using ShardedKv.Engine.Tests.Members;
using ShardedKv.Engine.Tests.Meta;
using ShardedKv.Raft;
using ShardedKv.Raft.Memberships;

namespace ShardedKv.Engine.Tests.Controller;

/// <summary>When a controller asks the nodes, what it forgets, and how fast it has leaderships handed over.</summary>
public sealed class ClusterControllerTests
{
    private static readonly NodeName First = new("n1");
    private static readonly NodeName[] Others = [new("n2"), new("n3")];

    private readonly Fleet _fleet = new(nodes: 3, groups: 3);
    private readonly ClusterController _controller;
    private long _now = 5_000_000;

    public ClusterControllerTests() => _controller = new ClusterController(First, _fleet.Settings(), spreadsLeaders: true);

    [Fact]
    public void Nodes_are_asked_at_once_and_then_now_and_then_while_nothing_is_under_way()
    {
        Assert.True(Look(0));
        Assert.False(Look(1_000));
        Assert.False(Look(1_900));
        Assert.True(Look(100));
        Assert.False(Look(100));
    }

    [Fact]
    public void The_next_leadership_asks_anew_and_goes_by_nothing_that_the_last_one_heard()
    {
        Look(0);
        Report(leader: 1);
        Assert.NotEmpty(_controller.Facts(_fleet.State).Members);

        Assert.True(Look(100, term: 2));

        Assert.Empty(_controller.Facts(_fleet.State).Members);
        Assert.Empty(_controller.Facts(_fleet.State).Disks);
    }

    [Fact]
    public void A_node_is_away_from_the_first_look_that_misses_it()
    {
        Look(0, 1, Others);
        Look(1_000, 1, Others[0]);
        Look(1_000, 1, Others[0]);

        var gone = Assert.Single(_controller.Facts(_fleet.State).GoneFor);
        Assert.Equal((Others[1], TimeSpan.FromSeconds(1)), (gone.Key, gone.Value));
    }

    [Fact]
    public void Leaderships_are_handed_over_one_at_a_time_until_nodes_lead_equally_many()
    {
        Look(0);
        Report(leader: 1);
        var first = Assert.IsType<ControllerStep.HandOver>(Next());
        Assert.Equal(First, first.From);

        Look(1_000);
        Assert.Null(Next());

        Look(1_000);
        Assert.IsType<ControllerStep.HandOver>(Next());
    }

    [Fact]
    public void Nodes_are_asked_where_a_leadership_went_before_the_next_is_judged()
    {
        Look(0);
        Report(leader: 1);
        Assert.IsType<ControllerStep.HandOver>(Next());

        Assert.True(Look(1_000));
    }

    [Fact]
    public void An_idle_cluster_with_many_groups_is_asked_less_often_until_a_node_is_away()
    {
        var fleet = new Fleet(nodes: 3, groups: 400);
        var controller = new ClusterController(First, fleet.Settings(), spreadsLeaders: true);

        Assert.Equal(7, AskedIn(seconds: 21, Others));
        Assert.Equal(8, AskedIn(seconds: 56, Others));
        Assert.Equal(10, AskedIn(seconds: 30, Others[0]));

        int AskedIn(int seconds, params NodeName[] there) => Enumerable.Range(0, seconds)
            .Count(_ => controller.Observe(new MonotonicTime(_now += 1_000), new Term(1), fleet.State, there));
    }

    private bool Look(long milliseconds, long term = 1) => Look(milliseconds, term, Others);

    private bool Look(long milliseconds, long term, params NodeName[] there) =>
        _controller.Observe(new MonotonicTime(_now += milliseconds), new Term(term), _fleet.State, there);

    private ControllerStep? Next() => _controller.Next(_fleet.State, MetaUnderTest.Bootstrap(3));

    /// <summary>All groups are led on one node.</summary>
    private void Report(int leader)
    {
        foreach (var node in Others.Append(First))
        {
            _controller.RecordReport(new NodeFacts(node)
            {
                FeatureLevel = _fleet.State.FeatureLevel,
                Replicas =
                [
                    .. _fleet.State.Placements.Values
                        .SelectMany(placement => placement.Replicas.Where(replica => replica.Node == node).Select(replica => new ReplicaFacts(
                            placement.Group, replica.Replica, new Term(1), Leads: node.Value == $"n{leader}")
                        {
                            Members = node.Value == $"n{leader}" ? Membership.Of(placement.Replicas.Select(r => r.Replica)) : null,
                            PlacementVersion = placement.Version,
                        })),
                ],
            });
        }
    }
}
