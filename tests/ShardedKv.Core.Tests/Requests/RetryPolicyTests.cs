using ShardedKv.Core.Requests;

namespace ShardedKv.Core.Tests.Requests;

public sealed class RetryPolicyTests
{
    private static readonly RetryPolicy Policy = RetryPolicy.Default;
    private static readonly RetryPolicy Idempotent = new() { IsIdempotent = true };
    private static readonly TimeSpan Minute = TimeSpan.FromMinutes(1);
    private static readonly Unavailable Outage = new("no leader");

    [Theory]
    [InlineData(1, 1, 4), InlineData(2, 1, 8), InlineData(6, 1, 128), InlineData(7, 1, 250)]
    [InlineData(long.MaxValue, 1, 250), InlineData(long.MaxValue, 0, 0)]
    [InlineData(3, 0.25, 4), InlineData(9, 0.5, 125)]
    public void A_pause_is_a_random_share_of_a_limit_that_doubles(long attempt, double random, int milliseconds)
    {
        Assert.Equal(Ms(milliseconds), Policy.PauseAfter(Outage, attempt, Minute, random));
        Assert.Equal(Ms(milliseconds), Policy.PauseAfter(null, attempt, Minute, random));
    }

    [Fact]
    public void The_jitter_is_added_to_the_pause_that_the_store_asks_for() =>
        Assert.Equal(Ms(2002), Policy.PauseAfter(new Busy(Ms(2000)), 1, Minute, 0.5));

    [Fact]
    public void A_restart_never_follows_at_once()
    {
        Assert.Equal(Ms(250), RetryPolicy.Restart.PauseAfter(null, 1, Minute, 0));
        Assert.Equal(Ms(2000), RetryPolicy.Restart.PauseAfter(new Busy(Ms(2000)), 1, Minute, 0));
    }

    [Fact]
    public void It_gives_up_when_the_pause_leaves_no_time_for_an_attempt()
    {
        Assert.Equal(Ms(4), Policy.PauseAfter(Outage, 1, Ms(55), 1));
        Assert.Null(Policy.PauseAfter(Outage, 1, Ms(54), 1));
        Assert.Null(Policy.PauseAfter(new Busy(Minute), 1, Minute, 0));
    }

    [Fact]
    public void An_absurd_wish_of_the_store_still_gives_a_pause_that_a_timer_takes()
    {
        Assert.Equal(Ms(4), Policy.PauseAfter(new Busy(TimeSpan.MinValue), 1, Minute, 1));
        Assert.Equal(TimeSpan.FromDays(1), Policy.PauseAfter(new Busy(TimeSpan.MaxValue), 1, TimeSpan.MaxValue, 0));
    }

    [Fact]
    public void Full_disks_are_reported_at_once_unless_the_caller_waits_for_space()
    {
        Assert.Null(Policy.PauseAfter(new ReadOnly("full"), 1, Minute, 1));
        Assert.Equal(Ms(4), RetryPolicy.Patient.PauseAfter(new ReadOnly("full"), 1, Minute, 1));
    }

    [Fact]
    public void A_write_without_an_id_that_may_have_been_applied_is_repeated_only_if_it_is_idempotent()
    {
        var unknown = new OutcomeUnknown("lost") { IsUnsafeToRetry = true };

        Assert.Null(Policy.PauseAfter(unknown, 1, Minute, 1));
        Assert.Equal(Ms(4), Idempotent.PauseAfter(unknown, 1, Minute, 1));
        Assert.Equal(Ms(4), Policy.PauseAfter(new OutcomeUnknown("lost"), 1, Minute, 1));
    }

    [Theory]
    [InlineData(RejectReason.IsObject, true)]
    [InlineData(RejectReason.Forbidden, false), InlineData(RejectReason.Unauthenticated, false)]
    public void A_rejection_is_final_but_settles_only_an_idempotent_request_that_reached_its_shard(
        RejectReason reason, bool settles)
    {
        var rejected = new Rejected(reason, "no");

        Assert.Null(Idempotent.PauseAfter(rejected, 1, Minute, 1));
        Assert.Equal((settles, false), (Idempotent.Settles(rejected), Policy.Settles(rejected)));
    }

    private static TimeSpan Ms(long milliseconds) => TimeSpan.FromMilliseconds(milliseconds);
}
