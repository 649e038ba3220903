using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Meta;
using ShardedKv.Engine.Controller;
using ShardedKv.Engine.Meta;
using ShardedKv.Engine.Nodes;
using ShardedKv.Engine.Tests.Meta;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Tests.Controller;

/// <summary>A join has formed g2, which has begun to copy a shard from g1 for configuration 2.</summary>
public sealed class AbandonedCopiesTests
{
    private static readonly ReplicaReportRow Copying = new(2, 7, "leader", 1, "n4", 9, 9, Configuration: 1, [])
    {
        Copies = [new CopyRow(Shard: 0, Number: 2, From: 1, IsAnnounced: true, 10, 1000, IsClose: false)],
    };

    private readonly MetaUnderTest _meta = MetaUnderTest.Initialized(nodes: 3, shards: 4);
    private readonly ClusterController _controller =
        new(new("n1"), MetaUnderTest.Settings(groups: 1, shards: 4), spreadsLeaders: false);

    public AbandonedCopiesTests()
    {
        Direct();
        _meta.Apply(new RegisterNode(_meta.NewRequest(), MetaUnderTest.Node(4)));
        _meta.Apply(new SubmitOperation(_meta.NewRequest(), new Join([[new("n4")]])));
        Direct();
        Report(Copying);
    }

    [Fact]
    public void Nothing_is_published_while_the_join_waits_for_the_copy()
    {
        Direct();

        Assert.Equal((1, 2), (_meta.State.LastConfiguration().Number.Value, _meta.State.Planned!.Number.Value));
    }

    [Fact]
    public void A_refused_join_is_followed_by_one_unchanged_configuration_and_its_group_is_dissolved()
    {
        var before = _meta.State.LastConfiguration().Shards;
        var join = _meta.State.OldestPending()!.Id;
        _meta.Apply(new FinishOperation(_meta.NewRequest(), _meta.State.Epoch, join, new OperationRefused("drained")));

        Direct();
        Assert.Equal(new ConfigNumber(2), _meta.State.LastConfiguration().Number);
        Assert.Equal<ShardAssignment>(before, _meta.State.LastConfiguration().Shards);

        Report(Copying with { Configuration = 2, Copies = [], IsClear = true });
        Direct();
        Assert.Equal<GroupId>([new GroupId(1)], _meta.State.DataGroups());
    }

    private void Report(ReplicaReportRow row) =>
        _controller.RecordReport(new NodeFacts(new("n4")) { Replicas = [ReplicaRows.FactsOf(row)] });

    private void Direct()
    {
        const int StepsMax = 10;
        for (var step = 0; step < StepsMax; step++)
        {
            _controller.Observe(default, new Term(1), _meta.State, _meta.State.Nodes.Keys);
            if (_controller.Next(_meta.State, MetaUnderTest.Bootstrap(3)) is ControllerStep.Propose next)
            {
                _meta.Apply(next.Command);
            }
        }
    }
}
