using ShardedKv.Core.Configurations;
using ShardedKv.Core.Meta;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Controller;
using ShardedKv.Engine.Meta;
using ShardedKv.Engine.Tests.Members;
using ShardedKv.Engine.Tests.Meta;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Tests.Controller;

/// <summary>The node n1 of three starts in a cluster that is below the oldest feature level.</summary>
public sealed class UpgradeGateTests
{
    private const int Old = FeatureLevels.Operators, Known = FeatureLevels.Known, Oldest = FeatureLevels.Oldest;

    private static readonly NodeName Second = new("n2");

    private readonly Fleet _fleet = new(nodes: 3, groups: 1);
    private readonly ClusterNode<object> _node;
    private readonly MetaState _old;
    private long _now;

    public UpgradeGateTests()
    {
        _old = _fleet.State with { FeatureLevel = Old };
        _node = new(MetaUnderTest.Node(1), _fleet.Settings(), _fleet.Meta.NewRequest, 0);
        _node.Upgrade.Restarted(_old);
        _node.ApplyState(_old);
    }

    [Theory]
    [InlineData(Known, Known, true), InlineData(Known, null, true), InlineData(null, null, false)]
    [InlineData(Known, Oldest, false), InlineData(Known, Old, false), InlineData(Known, 0, false)]
    public void The_level_rises_to_exactly_the_oldest_with_a_majority_and_no_running_old_node(
        int? second, int? third, bool rises)
    {
        int?[] levels = [Known, second, third];
        var nodes = _old.Nodes.Keys.Zip(levels).ToList();
        var facts = _fleet.Facts with
        {
            FeatureLevels =
                nodes.Where(node => node.Second > 0).ToDictionary(node => node.First, node => node.Second!.Value),
            GoneFor =
                nodes.Where(node => node.Second is null).ToDictionary(node => node.First, _ => TimeSpan.FromDays(1)),
            AgreedLevels = nodes.ToDictionary(node => node.First, _ => 0),
        };

        var command = ControllerPlanner.Next(_old, _fleet.Settings(), facts);

        Assert.Equal(rises ? Oldest : null, command is null ? (int?)null : ((RaiseLevel)command).FeatureLevel);
    }

    [Fact]
    public void A_node_listens_first_and_then_neither_saves_nor_tells_its_state()
    {
        Pass(seconds: 3, Second);
        Assert.True(_node.Upgrade.IsListening);

        Pass(seconds: 1, Second);
        _node.Receive(Second, ClusterMessageKind.AskState, MetaFollower.Question(null));

        Assert.Equal((false, false), (_node.Upgrade.IsListening, _node.Upgrade.IsOpen));
        Assert.Contains($"from feature level {Old} to {Oldest}", _node.Upgrade.WaitingFor, StringComparison.Ordinal);
        Assert.All(
            Effects(), effect => Assert.True(effect is ClusterEffect.Tell { Kind: ClusterMessageKind.AskState }));
    }

    [Fact]
    public void A_node_of_an_earlier_release_is_named_with_both_ways_and_holds_the_replicas_until_it_stops()
    {
        _node.Receive(Second, ClusterMessageKind.State, MetaStateCodec.Encode(_old));
        Pass(seconds: 60, Second);

        Assert.True(_node.Upgrade.IsListening);
        Assert.Matches("release on n2.*stop all nodes.*raise-level.*old program", _node.Upgrade.Refusal);
        Assert.Single(Effects().OfType<ClusterEffect.Warn>());
        Assert.Equal(Oldest, _node.Upgrade.ReportedLevel);

        Pass(seconds: 4);
        Assert.Equal(Known, _node.Upgrade.ReportedLevel);
        Assert.Equal((false, null), (_node.Upgrade.IsListening, _node.Upgrade.Refusal));
    }

    [Fact]
    public void A_state_of_the_oldest_level_opens_the_gate_at_once_and_is_saved()
    {
        _node.Receive(Second, ClusterMessageKind.State, MetaStateCodec.Encode(_old));

        _node.ApplyState(_old with { FeatureLevel = Oldest });

        var gate = _node.Upgrade;
        Assert.Equal((true, false, null, null), (gate.IsOpen, gate.IsListening, gate.Refusal, gate.WaitingFor));
        Assert.Single(Effects().OfType<ClusterEffect.Save>());
    }

    [Fact]
    public void A_new_node_does_not_register_with_a_cluster_of_an_earlier_release()
    {
        var node = new ClusterNode<object>(MetaUnderTest.Node(4), _fleet.Settings(), () => new RequestId(default), 0);
        node.SetView(new ClusterView(default, [Second], [Second], [], null, null));

        node.Receive(Second, ClusterMessageKind.State, MetaStateCodec.Encode(_old));
        node.Tick();

        Assert.NotNull(node.Upgrade.Refusal);
        Assert.DoesNotContain(
            Effects(node), effect => effect is ClusterEffect.Tell { Kind: ClusterMessageKind.Propose });
    }

    private void Pass(int seconds, params NodeName[] there)
    {
        for (var second = 0; second < seconds; second++)
        {
            _node.SetView(new ClusterView(new MonotonicTime(_now += 1_000), there, there, [], null, null));
            _node.Tick();
        }
    }

    private List<ClusterEffect> Effects(ClusterNode<object>? node = null) =>
        [.. new InlineController(node ?? _node, default, _fleet.Settings()).Effects(() => new NodeFacts(default))];
}
