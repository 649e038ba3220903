using ShardedKv.Core.Status;

namespace ShardedKv.Core.Tests.Status;

public sealed class TimeLeftTests
{
    [Fact]
    public void Work_has_no_rate_in_its_first_second_or_before_it_has_advanced()
    {
        var (begun, idle) = (new RecentRate(500), new RecentRate(500));

        begun.Add(100, 600);
        idle.Add(0, 2_500);

        Assert.Null(begun.PerSecond(1_499));
        Assert.Equal(100, begun.PerSecond(1_500));
        Assert.Null(idle.PerSecond(2_500));
    }

    [Fact]
    public void The_rate_is_that_of_the_last_fifteen_seconds()
    {
        var rate = new RecentRate(0);

        for (var second = 1; second <= 35; second++)
        {
            rate.Add(second <= 20 ? 1_000 : 10, second * 1_000);
        }

        Assert.Equal(10, rate.PerSecond(35_000));
    }

    [Fact]
    public void The_rate_of_stalled_work_falls_and_is_gone_after_five_seconds()
    {
        var rate = new RecentRate(0);

        rate.Add(1_000, 1_000);
        rate.Add(0, 4_000);

        Assert.Equal(250, rate.PerSecond(4_000));
        Assert.Null(rate.PerSecond(6_000));
    }

    [Fact]
    public void Work_that_advances_less_often_than_the_window_has_a_rate_after_each_step()
    {
        var rate = new RecentRate(0);

        rate.Add(60, 60_000);
        rate.Add(120, 120_000);

        Assert.Equal(2, rate.PerSecond(120_000));
    }

    [Theory]
    [InlineData(1229L << 20, 3L << 30, 46.1 * (1 << 20), "1.2 GiB of 3 GiB, about 40 s left")]
    [InlineData(0, 1000, 5.0, "0 bytes of 1000 bytes, about 4 min left")]
    [InlineData(0, 9000, 1.0, "0 bytes of 8.8 KiB, about 2.5 h left")]
    [InlineData(999, 1000, 1e9, "999 bytes of 1000 bytes, about 1 s left")]
    [InlineData(10, 20, null, "10 bytes of 20 bytes")]
    [InlineData(10, 20, 0.0, "10 bytes of 20 bytes")]
    [InlineData(30, 20, 1.0, "30 bytes of 30 bytes")]
    [InlineData(30, 0, 1.0, "30 bytes")]
    public void Progress_never_exceeds_its_total_and_has_a_time_only_with_a_rate(
        long done, long total, double? rate, string expected) =>
        Assert.Equal(expected, Amount.Progress(done, total, rate));
}
