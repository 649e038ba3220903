using ShardedKv.Core.Requests;
using ShardedKv.Engine.Drivers;
using ShardedKv.Raft;
using ShardedKv.Raft.Messages;
using static ShardedKv.Engine.Tests.Drivers.DriverUnderTest;

namespace ShardedKv.Engine.Tests.Drivers;

/// <summary>Groups that are idle.</summary>
public sealed class SleepTests
{
    private static readonly ReplicaOptions Sleepy = new() { Self = Self, QuiesceAfterTicks = 3 };

    [Fact]
    public void A_follower_that_agrees_sleeps_until_a_request_or_a_suspicion_wakes_it()
    {
        var driver = Asleep();
        driver.Read(new ReadTag(1), ReadMode.Forwarded, default);
        Assert.False(driver.IsAsleep);

        driver = Asleep();
        driver.NodeSuspected(Third);
        Assert.True(driver.IsAsleep);
        driver.NodeSuspected(Second);
        Assert.False(driver.IsAsleep);
    }

    [Fact]
    public void Ticks_may_be_left_out_and_the_leader_is_not_deposed_for_its_silence()
    {
        var driver = Asleep();

        for (var tick = 1; tick <= 20; tick++)
        {
            driver.Tick(new MonotonicTime(tick * 100), new LogTime(1));
        }

        Assert.True(driver.IsAsleep);
        Assert.Empty(Drive.Drain(driver));
        driver.Tick(new MonotonicTime(1_000_000), new LogTime(1));
        Assert.Equal(Second, driver.Status.Leader);
    }

    [Fact]
    public void A_life_that_has_ended_or_resets_its_log_does_not_sleep()
    {
        var driver = Asleep();

        driver.JournalFailed("disk");

        Assert.False(driver.IsAsleep);
    }

    [Theory, InlineData(true, 1), InlineData(false, 0)]
    public void Only_a_sleeping_replica_drops_a_short_log_that_its_store_holds(bool sleeps, long start)
    {
        var driver = Asleep(Normal(1, 1) with { Payload = new byte[20_000] });
        if (!sleeps)
        {
            driver.NodeSuspected(Second);
        }

        driver.AppliedUpTo(new LogIndex(1));
        driver.StoreDurable(new LogIndex(1));
        Drive.AllOf(driver);

        Assert.Equal((start, sleeps), (driver.Status.LogStart.Index.Value, driver.IsAsleep));
    }

    private static RaftDriver Asleep(Entry? only = null)
    {
        var driver = Fresh(raft: Sleepy);
        driver.Receive(Append(1, LogPosition.Zero, 1, only ?? Normal(1, 1)));
        Drive.AllOf(driver);
        driver.Receive(new Quiesce(Position(1, 1), 1) { From = Second, To = Self, Term = new Term(1) });
        Assert.Single(Sent<QuiesceAgreed>(Drive.AllOf(driver)));
        Assert.True(driver.IsAsleep);
        return driver;
    }
}
