using ShardedKv.Core.Configurations;
using ShardedKv.Engine.Bootstrap;
using ShardedKv.Engine.Nodes;

namespace ShardedKv.Engine.Tests.Nodes;

public sealed class PeerAddressesTests
{
    private static readonly NodeName Peer = new("n2");

    private readonly PeerAddresses _addresses = new([]);

    public PeerAddressesTests() => _addresses.Register(Peer, "old:1");

    [Fact]
    public void A_peer_that_was_not_heard_since_the_start_is_accepted_where_it_is_found()
    {
        _addresses.RecordConnected(Peer, "new:1");
        Assert.False(_addresses.Accepts(Peer, "new:1"));

        _addresses.Discover(Peer, "new:1", ["old:1"]);

        Assert.True(_addresses.Accepts(Peer, "new:1"));
    }

    [Theory]
    [InlineData("new:1", true), InlineData("old:1 new:1", false), InlineData("old:1", false), InlineData("", false)]
    public void A_peer_that_was_heard_may_have_a_copy_until_discovery_lists_only_the_new_address(
        string listed, bool isAccepted)
    {
        _addresses.RecordConnected(Peer, "old:1");

        _addresses.Discover(Peer, "new:1", listed.Split(' '));

        Assert.Equal(isAccepted, _addresses.Accepts(Peer, "new:1"));
    }

    [Fact]
    public void The_search_slows_down_to_a_limit_never_ends_and_is_quick_again_for_the_next_loss()
    {
        var pace = new PeerSearchBackoff();

        var due = Enumerable.Range(0, 10_000).Where(_ => pace.IsDue(isPeerMissing: true)).ToList();

        Assert.Equal(Enumerable.Range(0, 11), due.Take(11));
        Assert.Equal(PeerSearchBackoff.PauseTicksMax, due.Zip(due.Skip(1), (one, next) => next - one).Max());
        Assert.InRange(due[^1], 10_000 - PeerSearchBackoff.PauseTicksMax, 10_000);
        Assert.Equal([false, true, true], new[] { false, true, true }.Select(pace.IsDue));
    }
}
