using ShardedKv.Actors.Time;

namespace ShardedKv.Actors.Tests.Time;

public sealed class ClockOffsetTests
{
    private const long Day = TimeSpan.TicksPerDay;

    [Theory, InlineData(3), InlineData(4), InlineData(5)]
    public void The_true_time_stays_within_narrow_bounds_while_one_clock_jumps_and_nodes_are_silent(int nodes)
    {
        var random = new Random(nodes);
        ClockOffset? agreed = null;
        for (var round = 0; round < 1_000; round++)
        {
            var answers = Enumerable.Range(0, nodes).Where(_ => round == 0 || random.Next(3) > 0)
                .Select(node => node == 0 ? random.NextInt64(-Day, Day) : 0)
                .Select(error => new ClockOffset(error - random.Next(10_000), error + random.Next(10_000)));
            agreed = ClockOffset.Agree([.. answers], nodes, agreed, TimeSpan.FromSeconds(5));

            Assert.InRange(agreed!.Value.Least, -TimeSpan.TicksPerSecond, 0);
            Assert.InRange(agreed.Value.Most, 0, TimeSpan.TicksPerSecond);
        }
    }

    [Fact]
    public void Only_a_majority_decides_and_it_can_correct_the_time()
    {
        var (right, ahead) = (new ClockOffset(0, 0), new ClockOffset(Day, Day));

        Assert.Null(ClockOffset.Agree([ahead], nodes: 3, null, default));
        Assert.Equal(new(0, Day), ClockOffset.Agree([ahead, right], nodes: 3, null, default));
        Assert.Equal(right, ClockOffset.Agree([right, ahead, right], nodes: 3, before: ahead, default));
    }
}
