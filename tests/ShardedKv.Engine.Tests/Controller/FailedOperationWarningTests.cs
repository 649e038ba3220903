using ShardedKv.Core.Meta;
using ShardedKv.Engine.Controller;
using ShardedKv.Engine.Meta;
using ShardedKv.Engine.Tests.Meta;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Tests.Controller;

/// <summary>The node that leads the meta group warns of an operation that has failed.</summary>
public sealed class FailedOperationWarningTests
{
    private readonly ControllerUnderTest cluster = new(nodes: 4, groups: 2, shards: 2);

    [Fact]
    public void A_move_that_is_given_up_is_warned_of_once() => Assert.Contains(
        "could not begin", Assert.Single(WarningsOf(ControllerUnderTest.MoveOf(0, 2))), StringComparison.Ordinal);

    [Fact]
    public void A_node_that_comes_back_before_it_is_replaced_is_no_failure() =>
        Assert.Empty(WarningsOf(new Drain([new("n4")]) { Retirement = Retirement.IsReplaced }));

    private List<string> WarningsOf(OperationBody operation)
    {
        var node = new ClusterNode<object>(
            MetaUnderTest.Node(1), cluster.Settings(), cluster.Meta.NewRequest, 0);
        var controller = new InlineController(node, new("n1"), cluster.Settings());
        var local = new MetaReplica(new Term(2), new("n1"), MayConfirm: true);
        var others = cluster.State.Nodes.Keys.Skip(1).ToList();
        var (warnings, refusals) = (new List<string>(), 0);
        cluster.Submit(operation);
        for (var minute = 0; minute < 20; minute++)
        {
            node.SetView(new ClusterView(new(minute * 60_000L), others, others, [], local, MetaUnderTest.Bootstrap(3)));
            node.ApplyState(cluster.State);
            node.Reconcile(() => new NodeFacts(new("n1")));
            foreach (var effect in controller.Effects(() => new NodeFacts(new("n1"))))
            {
                if (effect is ClusterEffect.Warn(var text))
                {
                    warnings.Add(text);
                }
                else if (effect is ClusterEffect.Propose(var bytes))
                {
                    var command = MetaCommandCodec.Decode(bytes);
                    refusals += command is FinishOperation { Outcome: OperationRefused } ? 1 : 0;
                    cluster.Meta.Apply(command);
                }
            }
        }

        Assert.Equal(1, refusals);
        return warnings;
    }
}
