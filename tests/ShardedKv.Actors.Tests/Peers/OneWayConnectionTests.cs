using ShardedKv.Actors.Peers;

namespace ShardedKv.Actors.Tests.Peers;

public sealed class OneWayConnectionTests
{
    private readonly OneWayConnection _connection = new(TimeSpan.FromSeconds(5));

    [Fact]
    public void It_is_found_once_the_peer_has_not_heard_this_node_for_so_long_and_again_after_as_long()
    {
        long[] found = [.. Enumerable.Range(0, 20).Select(second => second * 1_000L)
            .Where(now => _connection.Detect(isHeard: false, now))];

        Assert.Equal([5_000, 11_000, 17_000], found);
    }

    [Fact]
    public void A_peer_that_has_heard_this_node_in_between_is_given_the_whole_time_again()
    {
        Assert.False(_connection.Detect(isHeard: false, 0));
        Assert.False(_connection.Detect(isHeard: true, 4_000));
        Assert.False(_connection.Detect(isHeard: false, 5_000));
        Assert.False(_connection.Detect(isHeard: false, 9_999));
        Assert.True(_connection.Detect(isHeard: false, 10_000));
    }
}
