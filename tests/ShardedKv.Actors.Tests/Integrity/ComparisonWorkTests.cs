using Akka.Event;
using ShardedKv.Actors.Integrity;
using ShardedKv.Actors.Peers;
using ShardedKv.Actors.Time;
using ShardedKv.Core.Configurations;
using ShardedKv.Engine.Integrity;
using ShardedKv.Engine.Store;
using ShardedKv.Raft;
using ShardedKv.Raft.Memberships;

namespace ShardedKv.Actors.Tests.Integrity;

public sealed class ComparisonWorkTests
{
    private static readonly GroupId Group = new(1);
    private static readonly Membership Three = Membership.Of(new ReplicaId(1), new ReplicaId(2), new ReplicaId(3));

    [Fact]
    public void A_message_that_cannot_be_read_says_nothing_and_the_next_one_is_heard()
    {
        var withdrawn = new List<GroupId>();
        var work = new ComparisonWork(new PeerTable(new NodeClock(TimeProvider.System)), NoLogger.Instance, (group, _) => withdrawn.Add(group));
        work.Noted(Note(replica: 1, hash: 1), Three, [], default);

        work.Read(Letter([0xFF]), _ => Three);
        Assert.Empty(withdrawn);
        work.Read(Letter(StateReportCodec.Encode([Note(replica: 2, hash: 2), Note(replica: 3, hash: 2)])), _ => Three);

        Assert.Equal([Group], withdrawn);
    }

    private static PeerMessage Letter(byte[] body) => new(new NodeName("n2"), PeerMessageKind.StateReports, body);

    private static CheckpointReport Note(int replica, ulong hash) => new(
        Group, new ReplicaId(replica), new StateCheckpoint(new LogIndex(7), [new SectionHash(StateSection.Records, hash)]));
}
