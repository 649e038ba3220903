using ShardedKv.Core.Life;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Drivers;
using ShardedKv.Raft;
using ShardedKv.Raft.Memberships;
using ShardedKv.Raft.Messages;
using ShardedKv.Raft.Snapshots;
using static ShardedKv.Engine.Tests.Drivers.DriverUnderTest;

namespace ShardedKv.Engine.Tests.Drivers;

/// <summary>A leader's snapshots for followers that lack what its log no longer has.</summary>
public sealed class SnapshotOfferTests
{
    private static readonly DriverOptions Small = new()
    {
        Compaction = new CompactionOptions { EntriesMin = 1, TailEntriesMax = 0, HeldBytesMax = 200 },
    };

    // Of term 1, the first of its life.
    private static readonly SnapshotId First = new((1L << 24) | 1);
    private static readonly SnapshotId Next = new((1L << 24) | 2);
    private long now;

    [Fact]
    public void One_is_made_and_the_follower_pointed_to_it()
    {
        var driver = WithThirdBehind();
        Assert.Equal([new MakeSnapshot(First)], Drive.AllOf(driver));

        driver.SnapshotMade(First, Position(3, 1));

        var sent = Assert.Single(Sent<InstallSnapshot>(Drive.AllOf(driver)));
        Assert.Equal((Third, new SnapshotReference(Self, First, Position(3, 1), Three)), (sent.To, sent.Snapshot));
    }

    [Fact]
    public void While_one_is_made_no_other_is_begun_however_often_it_is_wanted()
    {
        var driver = WithThirdBehind();
        Drive.AllOf(driver);

        for (var i = 0; i < 30; i++)
        {
            Tick(driver);
        }

        Assert.Empty(Drive.AllOf(driver).OfType<MakeSnapshot>());
    }

    [Fact]
    public void One_that_could_not_be_made_is_asked_for_again_under_another_id()
    {
        var driver = WithThirdBehind();
        Drive.AllOf(driver);

        driver.SnapshotNotMade(First);
        for (var i = 0; i < 10; i++)
        {
            Tick(driver);
        }

        Assert.Equal([new MakeSnapshot(Next)], Drive.AllOf(driver).OfType<MakeSnapshot>());
    }

    [Fact]
    public void One_of_a_store_ahead_of_what_is_known_to_be_applied_waits_for_that()
    {
        var driver = WithThirdBehind();
        Drive.AllOf(driver);
        driver.Submit(new ProposalTag(9), new byte[1]);
        driver.JournalWritten(Assert.Single(Drive.Drain(driver).OfType<WriteJournal>()).Token);
        Acknowledge(driver, Second, 4);
        Assert.Single(Drive.Drain(driver).OfType<Apply>());

        driver.SnapshotMade(First, Position(4, 1));
        Assert.Empty(Sent<InstallSnapshot>(Drive.Drain(driver)));
        driver.AppliedUpTo(new LogIndex(4));

        Assert.Equal(Position(4, 1), Assert.Single(Sent<InstallSnapshot>(Drive.Drain(driver))).Snapshot.Position);
    }

    [Fact]
    public void It_is_dropped_once_the_follower_has_it()
    {
        var driver = Offered();

        Acknowledge(driver, Third, 3);
        Tick(driver);

        Assert.Equal([new DropSnapshot(First)], Drive.AllOf(driver).OfType<DropSnapshot>());
        Tick(driver);
        Assert.Empty(Drive.AllOf(driver).OfType<DropSnapshot>());
    }

    [Fact]
    public void It_is_dropped_when_leadership_is_lost()
    {
        var driver = Offered();

        driver.Receive(Append(2, Position(3, 1), 3, Noop(4, 2)));

        Assert.Equal([new DropSnapshot(First)], Drive.AllOf(driver).OfType<DropSnapshot>());
    }

    [Fact]
    public void One_that_is_made_when_leadership_is_lost_is_dropped_at_once()
    {
        var driver = WithThirdBehind();
        Drive.AllOf(driver);
        driver.Receive(Append(2, Position(3, 1), 3, Noop(4, 2)));
        Drive.AllOf(driver);

        driver.SnapshotMade(First, Position(3, 1));

        Assert.Equal([new DropSnapshot(First)], Drive.AllOf(driver));
    }

    [Fact]
    public void The_log_after_it_stays_while_it_is_made_and_fetched_up_to_a_bound()
    {
        var driver = WithThirdBehind();
        Drive.AllOf(driver);
        Commit(driver, 10, bytes: 50);
        driver.StoreDurable(new LogIndex(4));
        Assert.Equal(Position(3, 1), driver.Status.LogStart);
        driver.SnapshotMade(First, Position(4, 1));
        Drive.AllOf(driver);

        Commit(driver, 11, bytes: 100);
        driver.StoreDurable(new LogIndex(5));
        Drive.AllOf(driver);
        Assert.Equal(Position(4, 1), driver.Status.LogStart);
        Commit(driver, 12, bytes: 100);
        driver.StoreDurable(new LogIndex(6));
        Drive.AllOf(driver);

        Assert.Equal(Position(6, 1), driver.Status.LogStart);
    }

    [Fact]
    public void A_new_life_of_the_same_replica_names_its_snapshots_otherwise()
    {
        var ids = new HashSet<SnapshotId>();
        for (var term = 1; term <= 3; term++)
        {
            var replay = new RaftReplay(Self, Membership.Of(Self));
            replay.Add(Numbered(1), new ReplicaEvent(new HardState(new Term(term), Self), [], new LogReset(Position(5, 1), Membership.Of(Self))));
            var driver =
                replay.Finish(new StoreState(Position(5, 1), null), new ReplicaOptions { Self = Self }, seed: 1);
            driver.Campaign();
            Drive.AllOf(driver);
            driver.ChangeMembers(new MembershipTag(1), Membership.Of(Self).WithLearners(Third));
            Drive.AllOf(driver);
            Reject(driver, Third, previous: 6, next: 1);

            Assert.True(ids.Add(Assert.Single(Drive.AllOf(driver).OfType<MakeSnapshot>()).Id));
        }
    }

    /// <summary>A leader whose log starts at 3 and whose third replica has nothing.</summary>
    private static RaftDriver WithThirdBehind()
    {
        var driver = Leader(Small);
        Commit(driver, 1);
        Commit(driver, 2);
        driver.StoreDurable(new LogIndex(3));
        Drive.AllOf(driver);
        Assert.Equal(Position(3, 1), driver.Status.LogStart);

        Reject(driver, Third, previous: 3, next: 1);
        return driver;
    }

    private static RaftDriver Offered()
    {
        var driver = WithThirdBehind();
        Drive.AllOf(driver);
        driver.SnapshotMade(First, Position(3, 1));
        Drive.AllOf(driver);
        return driver;
    }

    private void Tick(RaftDriver driver)
    {
        now += 100;
        driver.Tick(new MonotonicTime(now), new LogTime(1));
        Acknowledge(driver, Second, driver.Status.LastLog.Index.Value);
        Acknowledge(driver, Third, 0);
    }
}
