using ShardedKv.Engine.Replicas;
using ShardedKv.Raft;
using ShardedKv.Raft.Memberships;

namespace ShardedKv.Engine.Tests.Replicas;

public sealed class QuietTicksTests
{
    private static readonly ReplicaId Self = new(1), Other = new(2);

    private readonly QuietTicks _ticks = new(
        TimeSpan.FromMilliseconds(20), new() { Self = Self, HeartbeatTicks = 5, ElectionTicksMin = 25 });

    private long _now;

    [Fact]
    public void A_quiet_leader_runs_the_ticks_of_one_heartbeat_in_each_pause()
    {
        Assert.Equal(5, BecomeQuiet(Status(Self)));

        Assert.Equal(5, TickAfter(140, Status(Self)));
        Assert.Equal(5, TickAfter(5_000, Status(Self)));
    }

    [Theory, InlineData(1), InlineData(70), InlineData(139)]
    public void A_quiet_follower_counts_every_tick_since_its_leader_has_died(int heardBefore)
    {
        BecomeQuiet(Status(Other));
        var diedAt = _now + 140 - heardBefore;
        _ticks.Heard(new(diedAt));

        var counted = 0;
        while (counted < 25)
        {
            counted += TickAfter(_ticks.IsPaused ? 140 : 20, Status(Other));
        }

        Assert.InRange(_now - diedAt, 480, 520);
    }

    [Fact]
    public void A_stall_of_a_follower_counts_as_one_pause()
    {
        BecomeQuiet(Status(Other));

        Assert.Equal(7, TickAfter(5_000, Status(Other)));
        Assert.False(_ticks.IsPaused);
    }

    [Theory, InlineData("nothing", true), InlineData("renewals", true), InlineData("writes", false)]
    [InlineData("work", false), InlineData("election", false), InlineData("transfer", false)]
    public void An_input_ends_the_pause_if_there_is_more_to_do(string news, bool staysPaused)
    {
        BecomeQuiet(Status(Self));
        var status = news switch
        {
            "renewals" => Status(Self, last: 12),
            "writes" => Status(Self, last: 20),
            "election" => Status(Other),
            "transfer" => Status(Self) with { TransferTo = Other },
            _ => Status(Self),
        };

        _ticks.Check(status, isBusy: news == "work");

        Assert.Equal(staysPaused, _ticks.IsPaused);
    }

    [Fact]
    public void A_leader_ticks_as_usual_while_a_follower_stays_behind()
    {
        BecomeQuiet(Status(Self));
        var behind = Status(Self, last: 11) with { Followers = [new(Other, new(10))] };

        TickAfter(140, behind);
        TickAfter(140, behind);

        Assert.Equal((false, 1), (_ticks.IsPaused, TickAfter(20, behind)));
    }

    private static ReplicaStatus Status(ReplicaId leader, long last = 10) => new(
        Self, leader == Self ? ReplicaRole.Leader : ReplicaRole.Follower, new(1), leader, new(last), new(last), new(last),
        new(new(last), new(1)), default, Membership.Of([Self, Other]), leader == Self ? [new(Other, new(last))] : []);

    /// <returns>The ticks that begin the first pause.</returns>
    private int BecomeQuiet(ReplicaStatus status)
    {
        var count = 0;
        for (var tick = 0; tick <= 10; tick++)
        {
            Assert.False(_ticks.IsPaused);
            _ticks.Heard(new(_now));
            count = TickAfter(20, status);
        }

        Assert.True(_ticks.IsPaused);
        return count;
    }

    private int TickAfter(long milliseconds, ReplicaStatus status) =>
        _ticks.Tick(status, isBusy: false, new(_now += milliseconds));
}
