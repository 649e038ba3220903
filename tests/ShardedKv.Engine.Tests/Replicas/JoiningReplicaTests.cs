using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Formats;
using ShardedKv.Engine.HandOff;
using ShardedKv.Engine.Drivers;
using ShardedKv.Engine.Replicas;
using ShardedKv.Engine.Tests.Drivers;
using ShardedKv.Raft;
using ShardedKv.Raft.Memberships;
using ShardedKv.Raft.Messages;
using static ShardedKv.Engine.Tests.Drivers.DriverUnderTest;

namespace ShardedKv.Engine.Tests.Replicas;

/// <summary>A learner that replays the log of a group which was founded without it.</summary>
public sealed class JoiningReplicaTests
{
    [Fact]
    public void A_learner_serves_weak_reads_once_it_has_applied_the_entry_that_added_it()
    {
        var founders = Membership.Of(Second, Third);
        var driver =
            new RaftReplay(Self, founders).Finish(StoreState.Empty, new ReplicaOptions { Self = Self }, seed: 1);
        var replica = new GroupReplica<string>(new GroupId(1), driver, null, new GroupReplicaOptions
        {
            TickInterval = TimeSpan.FromMilliseconds(20),
            LagMax = 10,
            HandOffs = new HandOffOptions(),
        });
        replica.Tick(new LogTime(1));

        var added = DriverUnderTest.Change(2, 1, founders.WithLearners(Self));
        Receive(DriverUnderTest.Append(1, LogPosition.Zero, 1, Noop(1, 1), added));
        Assert.IsType<NotLeader>(Assert.IsType<AnswerRequests<string>>(Read()).Reply);
        Assert.Null(replica.RenewPermit());
        Assert.Equal(new ReadOnlyReplicaProgress(Position(1, 1), IsJoining: true, LacksEntries: false),
            replica.ReadOnlyProgress);

        // A later change that is not committed must not stop the reads of a learner that is then cut off.
        var later = DriverUnderTest.Change(3, 1, founders.WithLearners(Self, new ReplicaId(4)));
        Receive(DriverUnderTest.Append(1, Position(2, 1), 2, later));
        Assert.IsType<ReadKeys<string>>(Read());
        Assert.NotNull(replica.RenewPermit());

        Receive(DriverUnderTest.Append(1, Position(3, 1), 9));
        Assert.Equal(new ReadOnlyReplicaProgress(Position(3, 1), IsJoining: false, LacksEntries: true),
            replica.ReadOnlyProgress);

        void Receive(Message message)
        {
            replica.Receive(message);
            Drive.AllOf(driver);
        }

        DriverEffect? Read()
        {
            replica.Read("caller", RequestCodec.Encode(new Get(Key.FromText("k")) { Tier = ReadTier.Eventual }));
            return replica.TryNextEffect(out var effect) ? effect : null;
        }
    }
}
