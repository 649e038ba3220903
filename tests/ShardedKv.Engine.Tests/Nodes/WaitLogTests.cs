using ShardedKv.Engine.Nodes;

namespace ShardedKv.Engine.Tests.Nodes;

public class WaitLogTests
{
    private readonly WaitLog _log = new();

    [Fact]
    public void A_quick_start_logs_nothing()
    {
        Assert.Empty(WarningTimes(seconds: 4, _ => "waiting for more nodes"));
        Assert.Null(_log.IsReady(TimeSpan.FromSeconds(4)));
    }

    [Fact]
    public void The_same_reason_is_repeated_when_the_wait_has_doubled_and_at_least_every_hour() => Assert.Equal(
        [5, 65, 130, 260, 520, 1_040, 2_080, 4_160, 7_760],
        WarningTimes(seconds: 8_000, _ => "waiting for more nodes"));

    [Fact]
    public void A_new_reason_is_logged_at_once() =>
        Assert.Equal([5, 22], WarningTimes(seconds: 60, second => second < 22 ? "one" : "another"));

    [Fact]
    public void A_reason_that_keeps_changing_is_logged_every_five_seconds() =>
        Assert.Equal([5, 10, 15], WarningTimes(seconds: 19, second => $"reason {second}"));

    [Fact]
    public void The_lines_say_whether_requests_are_served_and_when_the_wait_ends()
    {
        var first = _log.Waits("waiting for a", servesRequests: false, TimeSpan.FromSeconds(5.2));
        var second = _log.Waits("waiting for b", servesRequests: true, TimeSpan.FromSeconds(11));
        var last = _log.IsReady(TimeSpan.FromSeconds(12));

        Assert.Equal(
            new ClusterChanges.Line("This node is not ready after 5 s: waiting for a", IsWarning: true), first);
        Assert.Matches("serves.* 11 s: waiting for b", second?.Text);
        Assert.Equal(new ClusterChanges.Line("This node is ready after 12 s", IsWarning: false), last);
    }

    private List<int> WarningTimes(int seconds, Func<int, string> reasonAt) =>
    [
        .. Enumerable.Range(0, seconds + 1)
            .Where(second =>
                _log.Waits(reasonAt(second), servesRequests: false, TimeSpan.FromSeconds(second)) is not null),
    ];
}
