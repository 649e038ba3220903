using ShardedKv.Core.Configurations;
using ShardedKv.Engine.Controller;
using ShardedKv.Engine.HandOff;
using ShardedKv.Engine.Replicas;
using ShardedKv.Engine.Tests.Members;
using ShardedKv.Engine.Tests.Meta;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Tests.Replicas;

/// <summary>A rehearsal that ends before the leader has done its work would leave that work to be compiled while clients wait.</summary>
public sealed class JitWarmUpTests
{
    private static readonly GroupReplicaOptions Options = new() { TickInterval = TimeSpan.FromMilliseconds(20), LagMax = 10, HandOffs = new HandOffOptions() };

    private readonly Fleet _fleet = new(nodes: 3, groups: 3);

    [Fact]
    public void A_leader_is_elected_and_commits_what_it_is_asked_for() =>
        Assert.True(
            LeaderWarmUp.Run("nobody", _fleet.State, new ReplicaOptions { Self = new ReplicaId(7) }, Options) >= 6);

    [Fact]
    public void A_controller_hears_of_every_group_and_would_spread_their_leaders() =>
        Assert.IsType<ControllerStep.HandOver>(
            ControllerWarmUp.Run(new NodeName("n1"), _fleet.State, MetaUnderTest.Bootstrap(3), _fleet.Settings()));
}
