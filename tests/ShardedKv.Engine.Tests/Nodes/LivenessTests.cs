using ShardedKv.Engine.Drivers;
using ShardedKv.Engine.Nodes;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Tests.Nodes;

public sealed class LivenessTests
{
    private static readonly GroupId Group = new(1);

    private readonly Liveness _liveness = new(TimeSpan.FromSeconds(120));

    [Fact]
    public void After_a_shortage_a_replica_restarts_with_pauses_that_double_up_to_four_seconds() => Assert.Equal(
        [1, 2, 4, 4, 4],
        ((int[])[0, 1, 2, 3, 1_000])
            .Select(tries => ((Restart.Later)Restart.After(StopCause.ResourceShortage, tries)).Pause.TotalSeconds));

    [Fact]
    public void A_shortage_calls_for_a_restart_once_it_has_lasted_and_no_longer_when_it_is_over()
    {
        for (var second = 0; second < 120; second += 4)
        {
            _liveness.Ended(Stopped(StopCause.ResourceShortage), hadCaughtUp: false, At(second));
            Assert.Null(_liveness.RestartReason(At(second + 3)));
        }

        _liveness.Ended(Stopped(StopCause.ResourceShortage), hadCaughtUp: false, At(120));

        Assert.Matches("replica of g1 .*120 s: why", _liveness.RestartReason(At(135)));
        Assert.Null(_liveness.RestartReason(At(136)));
    }

    [Fact]
    public void A_link_that_keeps_meeting_a_shortage_calls_for_a_restart_too()
    {
        for (var second = 0; second <= 120; second++)
        {
            _liveness.LinkMetShortage(new("n2"), "why", At(second));
        }

        Assert.Matches("link to n2 .*120 s: why", _liveness.RestartReason(At(121)));
    }

    [Fact]
    public void Shortages_that_lie_far_apart_do_not_add_up()
    {
        for (var second = 0; second < 600; second += 61)
        {
            _liveness.Ended(Stopped(StopCause.ResourceShortage), hadCaughtUp: true, At(second));
            Assert.Null(_liveness.RestartReason(At(second)));
        }
    }

    [Fact]
    public void What_a_restart_cannot_cure_never_calls_for_one()
    {
        foreach (var end in Enum.GetValues<StopCause>().Where(end => end != StopCause.ResourceShortage))
        {
            for (var second = 0; second < 600; second += 4)
            {
                _liveness.Ended(Stopped(end), hadCaughtUp: true, At(second));
                Assert.Null(_liveness.RestartReason(At(second)));
            }
        }
    }

    [Fact]
    public void An_unexpected_exception_calls_for_a_restart_unless_the_replica_meets_it_while_it_catches_up()
    {
        var stopped = Stopped(StopCause.Broken) with { IsUnexpected = true };

        _liveness.Ended(stopped, hadCaughtUp: false, At(0));
        Assert.Null(_liveness.RestartReason(At(1)));

        _liveness.Ended(stopped, hadCaughtUp: true, At(2));
        Assert.Matches("replica of g1 .*stays down.*: why", _liveness.RestartReason(At(9_999)));

        _liveness.Forget(Group);
        Assert.Null(_liveness.RestartReason(At(10_000)));
    }

    private static ReplicaStopped Stopped(StopCause end) => new(Group, new ReplicaId(1), end, "why");

    private static MonotonicTime At(int seconds) => new(seconds * 1_000L);
}
