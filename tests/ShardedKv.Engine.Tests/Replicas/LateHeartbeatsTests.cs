using ShardedKv.Engine.Replicas;
using ShardedKv.Engine.Tests.Drivers;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Tests.Replicas;

/// <summary>Heartbeats are due every 100 ms, and a tick takes 20 ms.</summary>
public sealed class LateHeartbeatsTests
{
    private readonly LateHeartbeats _heartbeats = new(100);
    private long _now = 1_000_000;

    [Theory]
    [InlineData(100, 500), InlineData(200, 500), InlineData(300, 900), InlineData(450, 1_300)]
    public void A_follower_waits_longer_after_a_late_heartbeat(int gap, int timeout)
    {
        Hear(1, after: 0);
        Hear(1, after: gap);

        Assert.Equal(timeout, MillisecondsOf(ticks: 25));
    }

    [Fact]
    public void The_usual_timeout_returns_when_heartbeats_have_been_on_time_for_a_while()
    {
        Hear(1, after: 0);
        Hear(1, after: 450);
        for (var time = 0; time < LateHeartbeats.MemoryMilliseconds; time += 100)
        {
            Hear(1, after: 100);
        }

        Assert.Equal(500, MillisecondsOf(ticks: 25));
    }

    [Fact]
    public void The_time_that_an_election_took_is_no_late_heartbeat()
    {
        Hear(1, after: 0);
        Hear(2, after: 900);

        Assert.Equal(500, MillisecondsOf(ticks: 25));
    }

    [Theory, InlineData(100, 3), InlineData(450, 1)]
    public void A_replica_whose_leader_is_silent_counts_fewer_ticks_after_a_late_heartbeat(int gap, int counted)
    {
        var follower = new ReplicaUnderTest(leads: false);
        follower.Replica.Receive(DriverUnderTest.Append(1, LogPosition.Zero, 0));
        follower.Pass(gap);
        follower.Replica.Receive(DriverUnderTest.Append(1, LogPosition.Zero, 0));
        follower.Pass(100);

        bool[] ticks = [follower.Tick(), follower.Tick(), follower.Tick()];

        Assert.Equal(counted, ticks.Count(counts => counts));
    }

    private void Hear(long term, long after) => _heartbeats.Heard(new Term(term), new MonotonicTime(_now += after));

    private long MillisecondsOf(int ticks)
    {
        var began = _now;
        while (ticks > 0)
        {
            ticks -= _heartbeats.SkipsTick(new MonotonicTime(_now += 20)) ? 0 : 1;
        }

        return _now - began;
    }
}
