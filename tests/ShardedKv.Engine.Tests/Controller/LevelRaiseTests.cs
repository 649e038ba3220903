using ShardedKv.Core.Configurations;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Controller;
using ShardedKv.Engine.Meta;
using ShardedKv.Engine.Tests.Meta;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Tests.Controller;

/// <summary>An operator raises the feature level, which n1 as the meta group's leader checks again.</summary>
public sealed class LevelRaiseTests
{
    private const int Old = FeatureLevels.Oldest;

    private static readonly NodeName[] Others = [new("n2"), new("n3")];

    private readonly MetaUnderTest _meta = MetaUnderTest.Initialized(level: Old);
    private readonly ClusterNode<object> _leader;
    private readonly InlineController _controller;

    public LevelRaiseTests()
    {
        _leader = new(MetaUnderTest.Node(1), MetaUnderTest.Settings(), _meta.NewRequest, 0);
        _controller = new(_leader, new("n1"), MetaUnderTest.Settings());
        _leader.ApplyState(_meta.State);
        Look(Others);
        _leader.RecordReport(Holding(Others[0], FeatureLevels.Known));
    }

    [Theory]
    [InlineData(FeatureLevels.Known, false, true), InlineData(FeatureLevels.Known, true, true)]
    [InlineData(Old, false, false), InlineData(Old, true, false)]
    public void It_overrides_a_hold_but_not_an_old_version(int levelOfThird, bool isPassedOn, bool rises)
    {
        _leader.RecordReport(Holding(Others[1], levelOfThird));

        Assert.Equal(rises, IsProposed(isPassedOn));
    }

    [Fact]
    public void A_node_that_was_away_has_to_name_its_level_again()
    {
        _leader.RecordReport(Holding(Others[1], FeatureLevels.Known));

        Look(Others[..1]);
        Look(Others);

        Assert.False(IsProposed(isPassedOn: false));
    }

    private static NodeFacts Holding(NodeName node, int level) =>
        new(node) { FeatureLevel = level, LevelWait = new LevelWaitReport(0, 0, LeftMs: null) };

    private void Look(NodeName[] there)
    {
        _leader.SetView(new ClusterView(
            default, there, Others, [], new MetaReplica(new Term(2), new("n1"), true), MetaUnderTest.Bootstrap(3)));
        _leader.Reconcile(Own);
        Assert.DoesNotContain(_controller.Effects(Own), effect => effect is ClusterEffect.Warn);
    }

    private static NodeFacts Own() => Holding(new("n1"), FeatureLevels.Known);

    private bool IsProposed(bool isPassedOn)
    {
        var raise = new RaiseLevel(_meta.NewRequest(), _meta.State.Epoch, FeatureLevels.Known);
        if (isPassedOn)
        {
            _leader.Receive(Others[0], ClusterMessageKind.Propose, (byte[])[0, .. MetaCommandCodec.Encode(raise)]);
        }
        else
        {
            _leader.Propose(raise);
        }

        var isProposed = false;
        foreach (var effect in _controller.Effects(Own))
        {
            isProposed |= effect is ClusterEffect.Propose(var bytes) && MetaCommandCodec.Decode(bytes) == raise;
        }

        return isProposed;
    }
}
