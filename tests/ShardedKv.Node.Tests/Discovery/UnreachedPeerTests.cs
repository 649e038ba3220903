using Akka.Actor;
using ShardedKv.Actors.Peers;
using ShardedKv.Actors.Time;
using ShardedKv.Core.Configurations;

namespace ShardedKv.Node.Tests.Discovery;

public sealed class UnreachedPeerTests
{
    [Fact]
    public void A_peer_is_not_called_unreachable_before_it_has_had_time_to_answer()
    {
        var time = new SetTime();
        var peers = new PeerTable(new NodeClock(time));
        peers.Add(new NodeName("n2"), ActorRefs.Nobody, "host2:9080");

        var atFirst = peers.IsolationWarning;
        time.Seconds = 3;

        Assert.Null(atFirst);
        Assert.StartsWith("this node cannot reach n2 at host2:9080", peers.IsolationWarning, StringComparison.Ordinal);
    }

    [Fact]
    public void Only_a_node_that_has_met_no_peer_is_told_to_check_its_bootstrap_setting()
    {
        var (time, peer) = (new SetTime(), new NodeName("n2"));
        var peers = new PeerTable(new NodeClock(time));
        peers.Add(peer, ActorRefs.Nobody, "host2:9080");
        time.Seconds = 3;
        var before = peers.IsolationWarning;

        peers.Seen(new PeerIdentity(peer, default, null, "host2:9080", ""));
        peers.Lost(peer);
        time.Seconds = 6;

        Assert.Contains("sharded-kv.bootstrap.nodes", before, StringComparison.Ordinal);
        Assert.Equal("this node cannot reach n2 at host2:9080", peers.IsolationWarning);
    }

    private sealed class SetTime : TimeProvider
    {
        public long Seconds { get; set; }

        public override long TimestampFrequency => 1;

        public override long GetTimestamp() => Seconds;
    }
}
