using ShardedKv.Core.Configurations;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Controller;
using ShardedKv.Engine.Meta;
using ShardedKv.Engine.Tests.Meta;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Tests.Controller;

/// <summary>The node n1 of three, with a version that is one level ahead of its cluster.</summary>
public sealed class LevelWaitTests
{
    private const int Old = FeatureLevels.Oldest, New = Old + 1;

    private static readonly NodeName Self = new("n1"), Second = new("n2"), Third = new("n3");

    private readonly Queue<ClusterEffect> _effects = [];
    private MetaState _meta = MetaUnderTest.Initialized(level: Old).State;
    private LevelWait _wait;
    private TimeSpan? _saved;
    private long _now;

    public LevelWaitTests() => _wait = Start(LevelPolicy.Default);

    [Fact]
    public void By_default_a_new_level_waits_for_a_day_that_a_restart_does_not_begin_again()
    {
        Run(TimeSpan.FromHours(20));
        _wait = Start(LevelPolicy.Default);

        Run(TimeSpan.FromHours(4) - TimeSpan.FromMinutes(1));
        Assert.Equal(Old, _wait.Report!.AgreedLevel);
        Run(TimeSpan.FromMinutes(3));
        Assert.Equal(New, _wait.Report.AgreedLevel);
    }

    [Fact]
    public void A_held_level_is_never_agreed_to_and_its_wait_begins_when_the_hold_ends()
    {
        Run(TimeSpan.FromHours(23));
        _wait = Start(new LevelPolicy(Delay: null));

        Run(TimeSpan.FromDays(3));

        Assert.Equal((Old, null), (_wait.Report!.AgreedLevel, _wait.Report.LeftMs));
        Assert.Equal(0, Start(LevelPolicy.Default).Report!.WaitedMs);
    }

    [Theory, InlineData(New, 3_600_000), InlineData(Old, 0)]
    public void A_read_only_node_that_returns_sets_the_wait_back_only_if_it_is_old(int level, long expected)
    {
        _meta = _meta with { Nodes = _meta.Nodes.SetItem(Third, _meta.Nodes[Third] with { IsReadOnly = true }) };
        _saved = TimeSpan.FromHours(1);
        _wait = Start(LevelPolicy.Default);

        _wait.RecordReport(_meta, Report(Third, level, 7_000));

        Assert.Equal(expected, _wait.Report!.WaitedMs);
    }

    [Fact]
    public void The_time_in_which_a_node_is_away_or_the_process_is_suspended_does_not_count()
    {
        Run(TimeSpan.FromDays(2), there: [Second]);
        _now += (long)TimeSpan.FromDays(2).TotalMilliseconds;
        Run(TimeSpan.FromSeconds(5));

        Assert.Equal(5_000, _wait.Report!.WaitedMs);
    }

    [Fact]
    public void An_absent_node_without_replicas_stops_the_wait()
    {
        _meta = _meta with { Nodes = _meta.Nodes.Add(new NodeName("n4"), MetaUnderTest.Node(4)) };

        Run(TimeSpan.FromHours(1));

        Assert.Equal(0, _wait.Report!.WaitedMs);
    }

    [Fact]
    public void A_node_saves_the_state_in_which_the_level_has_risen()
    {
        var node = new ClusterNode<string>(MetaUnderTest.Node(1), MetaUnderTest.Settings(), () => default, 0);
        node.ApplyState(_meta);
        Assert.True(node.TryNextEffect(out _));
        node.ApplyState(_meta with { Version = _meta.Version + 1 });
        Assert.False(node.TryNextEffect(out _));

        node.ApplyState(_meta with { FeatureLevel = New });

        Assert.True(node.TryNextEffect(out var effect));
        Assert.IsType<ClusterEffect.Save>(effect);
    }

    [Theory]
    [InlineData("n2", Old, null, 0), InlineData("n2", New, 7_000, 7_000), InlineData("n9", Old, null, 3_600_000)]
    [InlineData("n2", New, 3_590_000, 3_600_000), InlineData("n2", New, 9_000_000, 3_600_000)]
    public void The_wait_follows_a_node_of_the_cluster_that_is_old_or_was_upgraded_later(
        string node, int level, int? waitedMs, long expected)
    {
        _saved = TimeSpan.FromHours(1);
        _wait = Start(LevelPolicy.Default);

        _wait.RecordReport(_meta, Report(new NodeName(node), level, waitedMs));

        Assert.Equal(expected, _wait.Report!.WaitedMs);
    }

    [Fact]
    public void No_time_counts_until_an_old_node_has_reported_the_new_version()
    {
        Run(TimeSpan.FromSeconds(30));
        _wait.RecordReport(_meta, Report(Second, Old, null));
        Run(TimeSpan.FromSeconds(30));
        Assert.Equal(0, _wait.Report!.WaitedMs);

        _wait.RecordReport(_meta, Report(Second, New, null));
        Run(TimeSpan.FromSeconds(30));

        Assert.Equal(30_000, _wait.Report.WaitedMs);
    }

    [Fact]
    public void A_short_wait_is_not_set_back_by_a_node_that_is_only_a_tick_behind()
    {
        _saved = TimeSpan.FromSeconds(4);
        _wait = Start(new LevelPolicy(TimeSpan.FromSeconds(6)));

        _wait.RecordReport(_meta, Report(Second, New, 2_990));

        Assert.Equal(4_000, _wait.Report!.WaitedMs);
    }

    [Fact]
    public void A_new_host_takes_over_the_wait_and_does_not_begin_it_again_for_the_others()
    {
        _wait = Start(LevelPolicy.Default, isNew: true);
        Run(TimeSpan.FromSeconds(5));
        Assert.Null(_wait.Report!.WaitedMs);

        _wait.RecordReport(_meta, Report(Second, New, 3_600_000));

        Assert.Equal(3_600_000, _wait.Report.WaitedMs);
    }

    [Fact]
    public void Once_the_level_has_risen_nothing_of_the_wait_is_left()
    {
        Run(TimeSpan.FromMinutes(5));
        Assert.NotNull(_saved);

        _meta = _meta with { FeatureLevel = New };
        Run(TimeSpan.FromSeconds(5));

        Assert.Equal((null, null), (_wait.Report, _saved));
    }

    private static NodeFacts Report(NodeName node, int level, long? waitedMs) => new(node)
    {
        FeatureLevel = level,
        LevelWait = waitedMs is null ? null : new LevelWaitReport(Old, waitedMs, 1),
    };

    private LevelWait Start(LevelPolicy policy, bool isNew = false) => new(New, policy, _saved, isNew, _effects);

    private void Run(TimeSpan time, NodeName[]? there = null)
    {
        for (var end = _now + (long)time.TotalMilliseconds; _now < end;)
        {
            _now += 5_000;
            _wait.Tick(_meta, Self, new ClusterView(new MonotonicTime(_now), there ?? [Second, Third], [], [], null, null));
            while (_effects.TryDequeue(out var effect))
            {
                _saved = effect is ClusterEffect.SaveLevelWait save ? save.Waited : _saved;
            }
        }
    }
}
