using Akka.Actor;
using Akka.Cluster;
using ShardedKv.Actors.AkkaAdapter;
using ShardedKv.Actors.Peers;
using ShardedKv.Core.Configurations;

namespace ShardedKv.Actors.Tests.AkkaAdapter;

public sealed class SystemUidTests
{
    [Theory, InlineData(int.MaxValue), InlineData(-7)]
    public void A_members_UID_is_read_with_its_sign(int uid) =>
        Assert.Equal(uid, ClusterMembers.UidOf(new UniqueAddress(new Address("akka.tcp", "shop", "h", 1), uid)));

    [Theory]
    [InlineData(int.MinValue, true), InlineData(int.MaxValue, true)]
    [InlineData(int.MaxValue + 1L, false), InlineData((1L << 32) + 7, false), InlineData(long.MinValue, false)]
    public void A_hello_carries_a_quarantined_UID_whole_or_not_at_all(long uid, bool isCarried)
    {
        var identity = new PeerIdentity(new NodeName("n1"), new DirectoryId(Guid.NewGuid()), null, "h:1", "");

        var read = HelloCodec.Read(HelloCodec.Write(new PeerWire.Hello(identity, 1, 0) { QuarantinedUid = uid }));

        Assert.Equal(isCarried ? uid : null, read.QuarantinedUid);
    }
}
