using ShardedKv.Core.Requests;
using ShardedKv.Engine.Groups;
using ShardedKv.Engine.Replicas;
using ShardedKv.Engine.Tests.Drivers;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Tests.Replicas;

/// <summary>Locks and keys expire by a group's log time, which passes only while the group has a quorum.</summary>
public sealed class QuorumTimeTests
{
    private const long TickMilliseconds = 20;

    private readonly ReplicaUnderTest _under = new();
    private readonly List<ApplyEntry<string>> _applied = [];
    private readonly long _start;
    private LogTime _logged = new(1);
    private long _now = 1_020;

    public QuorumTimeTests() => _start = _under.Replica.LogTime!.Value.UnixMilliseconds;

    private long Passed => _under.Replica.LogTime!.Value.UnixMilliseconds - _start;

    [Fact]
    public void The_time_of_an_idle_group_counts()
    {
        Run(20_000, hasQuorum: true);

        Assert.Equal(20_000, Passed);
    }

    [Fact]
    public void Without_a_quorum_time_stops_once_the_leader_has_stepped_down()
    {
        Run(20_000, hasQuorum: false);

        Assert.InRange(Passed, 0, new ReplicaOptions { Self = default }.ElectionTicksMax * TickMilliseconds);
    }

    [Fact]
    public void Time_goes_on_from_where_it_stopped_when_a_leader_is_known_again()
    {
        Run(20_000, hasQuorum: false);
        var stopped = Passed;

        _under.Depose();
        Run(100, hasQuorum: false);

        Assert.Equal(stopped + 100, Passed);
    }

    [Fact]
    public void The_time_in_which_the_process_was_paused_does_not_count()
    {
        _now += 13_000;
        Run(1_000, hasQuorum: true);

        Assert.Equal(1_000 - TickMilliseconds, Passed);
    }

    [Theory, InlineData(false, 0), InlineData(true, 2)]
    public void An_idle_group_logs_its_time_every_minute_if_something_will_expire(bool expires, int entries)
    {
        Run(150_000, hasQuorum: true, expires ? new LogTime(10_000_000) : null);

        Assert.Equal(entries, _applied.Count);
    }

    private void Run(long milliseconds, bool hasQuorum, LogTime? firstExpiry = null)
    {
        for (; milliseconds > 0; milliseconds -= TickMilliseconds)
        {
            _under.Replica.SetTime(new MonotonicTime(_now += TickMilliseconds));
            _under.Replica.Tick(_logged, firstExpiry);
            if (hasQuorum)
            {
                DriverUnderTest.Acknowledge(
                    _under.Driver, DriverUnderTest.Second, _under.Driver.Status.LastLog.Index.Value);
                _applied.AddRange(_under.Effects().OfType<ApplyEntry<string>>());
                _logged = _applied is [.., var last] ? EntryBatchCodec.Decode(last.Entry.Payload).LogTime : _logged;
            }
        }
    }
}
