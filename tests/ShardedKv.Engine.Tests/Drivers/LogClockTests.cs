using ShardedKv.Core.Requests;
using ShardedKv.Engine.Drivers;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Tests.Drivers;

public sealed class LogClockTests
{
    private readonly LogClock _clock = new();

    [Fact]
    public void It_begins_where_the_store_is_whatever_the_machines_clock_says()
    {
        Assert.Null(_clock.Now);

        Tick(now: 99_000_000, applied: 7);

        Assert.Equal(new LogTime(7), _clock.Now);
    }

    /// <summary>So a leader that takes over after a silent night counts the night.</summary>
    [Fact]
    public void It_goes_on_while_nothing_is_applied()
    {
        Tick(now: 50, applied: 1000);
        Tick(now: 28_800_050, applied: 1000);

        Assert.Equal(new LogTime(28_801_000), _clock.Now);
    }

    [Fact]
    public void An_entry_that_is_ahead_takes_it_along_and_one_that_is_behind_does_not()
    {
        Tick(now: 0, applied: 1000);
        Tick(now: 10, applied: 5000);
        Assert.Equal(new LogTime(5000), _clock.Now);

        Tick(now: 30, applied: 5005);

        Assert.Equal(new LogTime(5020), _clock.Now);
    }

    /// <summary>An hour in which a whole cluster is down is none in which anybody could have used a session.</summary>
    [Fact]
    public void Time_between_two_processes_does_not_count()
    {
        Tick(now: 5000, applied: 1000);
        var next = new LogClock();

        next.Tick(new MonotonicTime(3_605_000), new LogTime(1000));

        Assert.Equal(new LogTime(1000), next.Now);
    }

    /// <summary>A leader whose process is young may be hours late. What it has promised for some time must not be over when the next one leads.</summary>
    [Fact]
    public void An_entry_of_a_leader_that_is_late_takes_it_back()
    {
        Tick(now: 0, applied: 1000);
        Tick(now: 3_600_000, applied: 1000);

        _clock.SetFromEntry(new LogTime(1005));
        _clock.AdvanceTo(new MonotonicTime(3_600_020));

        Assert.Equal(new LogTime(1025), _clock.Now);
    }

    [Fact]
    public void A_log_that_was_found_says_the_time_before_the_first_tick()
    {
        _clock.SetFromEntry(new LogTime(1005));
        Assert.Null(_clock.Now);

        Tick(now: 70, applied: 1000);

        Assert.Equal(new LogTime(1005), _clock.Now);
    }

    private void Tick(long now, long applied) => _clock.Tick(new MonotonicTime(now), new LogTime(applied));
}
