using ShardedKv.Core.Meta;
using ShardedKv.Engine.Controller;
using ShardedKv.Engine.Meta;
using ShardedKv.Engine.Nodes;
using ShardedKv.Engine.Tests.Meta;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Tests.Controller;

/// <summary>s0 is to move from g1 to g2. It moves only when its copy is close, however long that takes.</summary>
public sealed class StalledMoveTests
{
    private readonly ControllerUnderTest cluster = new(nodes: 3, groups: 2, shards: 2);
    private readonly ClusterController controller;
    private readonly RequestId move;
    private int minutes;

    public StalledMoveTests()
    {
        controller = new(new("n1"), cluster.Settings(), spreadsLeaders: false);
        move = cluster.Submit(ControllerUnderTest.MoveOf(0, 2));
        Direct();
    }

    private OperationOutcome Outcome => cluster.State.OperationOf(move)!.Outcome;

    [Fact]
    public void A_copy_that_cannot_begin_is_given_up_with_its_reason() =>
        Assert.Matches("s0 from g1 to g2 could not begin.* 600 s", GivenUpAt(10, _ => (0, 0, 1_000)));

    [Fact]
    public void A_copy_that_stops_is_given_up_ten_minutes_later() => Assert.Contains(
        "has stopped",
        GivenUpAt(15, minute => (Math.Min(minute, 5), Math.Min(minute, 5), 1_000)),
        StringComparison.Ordinal);

    [Fact]
    public void A_copy_whose_lag_does_not_shrink_is_given_up() => Assert.Contains(
        "written faster", GivenUpAt(13, minute => (minute, Math.Min(minute, 3), 1_000)), StringComparison.Ordinal);

    [Fact]
    public void The_copy_of_a_shard_that_grows_faster_is_given_up() => Assert.Contains(
        "written faster", GivenUpAt(11, minute => (minute, minute, 2 * minute)), StringComparison.Ordinal);

    [Theory]
    [InlineData(true), InlineData(false)]
    public void A_slow_copy_goes_on_until_it_is_close_also_at_an_older_node(bool countsHeadway)
    {
        while (++minutes < 60)
        {
            Report(minutes, countsHeadway ? minutes : null, 1_000);
            Direct();
        }

        Assert.IsType<OperationPending>(Outcome);
        Report(minutes, minutes, 1_000, isClose: true);
        Direct();
        Assert.IsType<OperationDone>(Outcome);
    }

    [Fact]
    public void The_word_of_a_leader_that_is_away_freezes_nothing()
    {
        Report(1, 1, 1_000, isClose: true);

        Direct(away: "n2");

        Assert.IsType<OperationPending>(Outcome);
    }

    [Theory]
    [InlineData(false), InlineData(true)]
    public void The_clusters_own_join_is_tried_again_unless_it_was_cancelled(bool isCancelled)
    {
        var grown = new ControllerUnderTest(nodes: 3, groups: 2);
        var settings = grown.Settings() with { GroupsAuto = true };
        for (var step = 0; step < 3; step++)
        {
            grown.Meta.Apply(ControllerPlanner.Next(grown.State, settings, ControllerFacts.None)!);
        }

        grown.Meta.Apply(isCancelled
            ? new SubmitOperation(grown.Meta.NewRequest(), new Cancel(grown.State.PlannedFor!.Value))
            : grown.Next(facts: new ControllerFacts { PlanAge = settings.PlanTimeLimit })!);

        Assert.Equal(isCancelled ? null : new JoinAuto(1, 3), GroupPlanner.Missing(grown.State, 3));
    }

    [Fact]
    public void The_copies_of_a_failed_join_are_dropped_before_it_is_tried_again()
    {
        var grown = new ControllerUnderTest(nodes: 3, groups: 2);
        var settings = grown.Settings() with { GroupsAuto = true };
        for (var step = 0; step < 3; step++)
        {
            grown.Meta.Apply(ControllerPlanner.Next(grown.State, settings, ControllerFacts.None)!);
        }

        var facts = new ControllerFacts { CopiesFor = grown.State.Planned!.Number };
        grown.Meta.Apply(grown.Next(facts: facts with { PlanAge = settings.PlanTimeLimit })!);

        grown.Meta.Apply(Assert.IsType<PutConfiguration>(ControllerPlanner.Next(grown.State, settings, facts)));
        Assert.IsType<SubmitOperation>(ControllerPlanner.Next(grown.State, settings, facts));
    }

    private string GivenUpAt(int minute, Func<int, (long Bytes, long Headway, long Size)> copy)
    {
        while (Outcome is OperationPending && ++minutes < 60)
        {
            var (bytes, headway, size) = copy(minutes);
            Report(bytes, headway, size);
            Direct();
        }

        Assert.Equal((minute, new GroupId(1)), (minutes, cluster.Last.Shards[0].Group));
        return Assert.IsType<OperationRefused>(Outcome).Reason;
    }

    private void Report(long bytes, long? headway, long size, bool isClose = false)
    {
        var source = new ReplicaReportRow(1, 4, "leader", 1, "n2", 9, 9, 1, [0]) { Sizes = [new SizeRow(0, size)] };
        var target = new ReplicaReportRow(2, 7, "leader", 1, "n2", 9, 9, 1, [1])
        {
            Copies = [new CopyRow(0, 2, 1, IsAnnounced: true, 1, bytes, isClose) { Headway = headway }],
        };
        controller.RecordReport(
            new NodeFacts(new("n2")) { Replicas = [ReplicaRows.FactsOf(source), ReplicaRows.FactsOf(target)] });
    }

    private void Direct(string? away = null)
    {
        for (var step = 0; step < 3; step++)
        {
            var others = cluster.State.Nodes.Keys.Where(node => $"{node}" != away);
            controller.Observe(new MonotonicTime(minutes * 60_000L), new Term(2), cluster.State, others);
            if (controller.Next(cluster.State, MetaUnderTest.Bootstrap(3)) is ControllerStep.Propose next)
            {
                cluster.Meta.Apply(next.Command);
            }
        }
    }
}
