using ShardedKv.Engine.Drivers;
using ShardedKv.Raft;
using ShardedKv.Raft.Memberships;
using ShardedKv.Raft.Messages;
using ShardedKv.Raft.Snapshots;
using static ShardedKv.Engine.Tests.Drivers.DriverUnderTest;

namespace ShardedKv.Engine.Tests.Drivers;

/// <summary>A replica was removed, and its node is added again, empty, under a new number. Late messages of the former
/// life.</summary>
public sealed class FormerRunTests
{
    private static readonly ReplicaId Former = new(3);
    private static readonly ReplicaId Again = new(4);
    private static readonly Membership Now = new([Self, Second], [], [Again]);

    [Trait("Scenario", "21d")]
    [Fact]
    public void What_was_meant_for_the_former_replica_changes_nothing_in_the_new_one()
    {
        var driver = new RaftReplay(Again, Now).Finish(StoreState.Empty, new ReplicaOptions { Self = Again }, seed: 1);

        driver.Receive(new AppendEntries(LogPosition.Zero, [Normal(1, 1)], new LogIndex(1), 0) { From = Second, To = Former, Term = new Term(1) });
        driver.Receive(new RequestVote(Position(9, 1)) { From = Second, To = Former, Term = new Term(2) });
        driver.Receive(new InstallSnapshot(new SnapshotReference(Second, new SnapshotId(1), Position(8, 1), Three)) { From = Second, To = Former, Term = new Term(2) });

        Assert.Empty(Drive.Drain(driver));
        Assert.Equal((Term.Zero, LogPosition.Zero), (driver.Status.Term, driver.Status.LastLog));
    }

    [Trait("Scenario", "21d")]
    [Fact]
    public void What_the_former_replica_said_is_not_counted()
    {
        var driver = new RaftReplay(Self, Now).Finish(StoreState.Empty, new ReplicaOptions { Self = Self }, seed: 1);
        driver.Campaign();
        driver.Receive(new PreVoteReply(true) { From = Former, To = Self, Term = Term.Zero });
        Drive.AllOf(driver);
        Assert.Equal(ReplicaRole.PreCandidate, driver.Status.Role);
        driver.Receive(new PreVoteReply(true) { From = Second, To = Self, Term = Term.Zero });
        Drive.AllOf(driver);
        driver.Receive(new VoteReply(true) { From = Former, To = Self, Term = new Term(1) });
        Drive.AllOf(driver);
        Assert.Equal(ReplicaRole.Candidate, driver.Status.Role);
        driver.Receive(new VoteReply(true) { From = Second, To = Self, Term = new Term(1) });
        Drive.AllOf(driver);
        Assert.Equal(ReplicaRole.Leader, driver.Status.Role);

        Acknowledge(driver, Former, 1);
        Assert.Empty(Drive.AllOf(driver).OfType<Apply>());
        Acknowledge(driver, Again, 1);
        Assert.Empty(Drive.AllOf(driver).OfType<Apply>());
        Acknowledge(driver, Second, 1);

        Assert.Equal([new LogIndex(1)], Drive.AllOf(driver).OfType<Apply>().Select(apply => apply.Entry.Index));
    }
}
