using ShardedKv.Persistence.Writes;

namespace ShardedKv.Persistence.Tests.Entities;

public sealed class RoundPaceTests
{
    [Theory, InlineData(0), InlineData(1), InlineData(2)]
    public void A_write_in_a_nearly_idle_process_goes_at_once(int unanswered) =>
        Assert.True(RoundPace.IsDue(waiting: 1, unanswered));

    [Fact]
    public void A_few_writes_wait_until_most_of_the_round_before_is_answered()
    {
        Assert.False(RoundPace.IsDue(waiting: 8, unanswered: 24));
        Assert.True(RoundPace.IsDue(waiting: 28, unanswered: 4));
    }

    [Fact]
    public void Many_writes_never_wait() => Assert.True(RoundPace.IsDue(waiting: 256, unanswered: 10_000));
}
