using ShardedKv.Engine.Replicas;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Tests.Replicas;

public sealed class TickStretchTests
{
    [Theory]
    [InlineData(0, 2, 1)]
    [InlineData(128, 2, 1)]
    [InlineData(129, 2, 2)]
    [InlineData(300, 2, 3)]
    [InlineData(1_000, 2, 4)]
    [InlineData(1_000, 16, 1)]
    public void Ticks_slow_down_with_the_awake_replicas_per_processor(int awake, int processors, int factor) =>
        Assert.Equal(factor, TickStretch.Of(awake, processors, Options(heartbeat: 5, election: 25)));

    [Theory]
    [InlineData(5, 6), InlineData(5, 10), InlineData(5, 25), InlineData(1, 100)]
    public void Heartbeats_stay_within_the_election_timeout_of_a_node_that_is_not_slowed(int heartbeat, int election) =>
        Assert.InRange(heartbeat * TickStretch.Of(100_000, 1, Options(heartbeat, election)), heartbeat, election - 1);

    private static ReplicaOptions Options(int heartbeat, int election) =>
        new() { Self = new ReplicaId(1), HeartbeatTicks = heartbeat, ElectionTicksMin = election };
}
