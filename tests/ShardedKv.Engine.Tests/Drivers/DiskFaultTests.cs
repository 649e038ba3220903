using ShardedKv.Core.Requests;
using ShardedKv.Engine.Drivers;
using ShardedKv.Raft;
using ShardedKv.Raft.Messages;
using ShardedKv.Raft.Snapshots;
using static ShardedKv.Engine.Tests.Drivers.DriverUnderTest;

namespace ShardedKv.Engine.Tests.Drivers;

/// <summary>Writes that hang, fail or are lost in a crash.</summary>
public sealed class DiskFaultTests
{
    [Theory]
    [InlineData(0), InlineData(1), InlineData(2), InlineData(3)]
    public void What_was_acknowledged_is_there_after_a_crash_that_loses_the_writes_still_out(int durable)
    {
        var replica = new DurableReplica();
        var writes = new List<WriteJournal>();
        for (var index = 1; index <= 3; index++)
        {
            replica.Driver.Receive(Append(1, Position(index - 1, index == 1 ? 0 : 1), 0, Normal(index, 1)));
            writes.Add(Assert.Single(Drive.Drain(replica.Driver).OfType<WriteJournal>()));
        }

        var acknowledged = LogIndex.Zero;
        foreach (var write in writes.Take(durable))
        {
            replica.CarryOut(write);
            acknowledged = Sent<AppendAccepted>(Drive.Drain(replica.Driver)).Select(accepted => accepted.Match).Append(acknowledged).Max();
        }

        replica.Crash();

        Assert.Equal(new LogIndex(durable), acknowledged);
        Assert.Equal(new LogIndex(durable), replica.Driver.Status.LastLog.Index);
    }

    [Fact]
    public void A_leader_whose_own_write_hangs_commits_by_the_others_but_applies_nothing_and_its_store_is_not_ahead_after_a_crash()
    {
        var replica = new DurableReplica();
        Elect(replica);
        replica.Driver.Submit(new ProposalTag(1), new byte[1]);
        Assert.Single(Drive.Drain(replica.Driver).OfType<WriteJournal>());

        Acknowledge(replica.Driver, Second, 2);
        Acknowledge(replica.Driver, Third, 2);
        Assert.Equal(new LogIndex(2), replica.Driver.Status.Commit);
        Assert.Empty(Drive.Drain(replica.Driver).OfType<Apply>());
        replica.Crash();

        // The next leader has the entry; here it is applied once, from there.
        Assert.Empty(replica.Run());
        Assert.Equal((Position(1, 1), Position(1, 1)), (replica.Store.Applied, replica.Driver.Status.LastLog));
        replica.Driver.Receive(Append(2, Position(1, 1), 3, Normal(2, 1), Noop(3, 2)));
        replica.Run();
        Assert.Equal([Position(2, 1), Position(3, 2)], replica.Applied);
    }

    [Fact]
    public void The_late_completion_of_an_overwritten_entrys_write_acknowledges_nothing_of_the_same_entry_written_again()
    {
        var driver = Fresh();
        driver.Receive(Append(1, LogPosition.Zero, 0, Noop(1, 1)));
        var first = Assert.Single(Drive.Drain(driver).OfType<WriteJournal>());
        driver.Receive(new AppendEntries(LogPosition.Zero, [Noop(1, 2)], LogIndex.Zero, 0) { From = Third, To = Self, Term = new Term(2) });
        var second = Assert.Single(Drive.Drain(driver).OfType<WriteJournal>());
        driver.Receive(Append(3, LogPosition.Zero, 0, Noop(1, 1)));
        var third = Assert.Single(Drive.Drain(driver).OfType<WriteJournal>());

        driver.JournalWritten(first.Token);
        Assert.DoesNotContain(Sent<AppendAccepted>(Drive.Drain(driver)), accepted => accepted.Term == new Term(3));
        driver.JournalWritten(second.Token);
        Assert.DoesNotContain(Sent<AppendAccepted>(Drive.Drain(driver)), accepted => accepted.Term == new Term(3));
        driver.JournalWritten(third.Token);

        var accepted = Assert.Single(Sent<AppendAccepted>(Drive.Drain(driver)));
        Assert.Equal((Second, new Term(3), new LogIndex(1)), (accepted.To, accepted.Term, accepted.Match));
    }

    [Theory]
    [InlineData(false), InlineData(true)]
    public void After_a_failed_write_nothing_is_acknowledged_and_the_next_life_goes_by_what_is_on_disk(
        bool reachedTheDisk)
    {
        var replica = new DurableReplica();
        replica.Driver.Receive(Append(1, LogPosition.Zero, 0, Normal(1, 1)));
        replica.Run();
        replica.Driver.Receive(Append(1, Position(1, 1), 0, Normal(2, 1)));
        var write = Assert.Single(Drive.Drain(replica.Driver).OfType<WriteJournal>());

        replica.Driver.JournalFailed("input/output error");
        replica.Driver.JournalWritten(write.Token);
        Assert.Equal([new Stop("input/output error")], Drive.Drain(replica.Driver));
        if (reachedTheDisk)
        {
            replica.Write(write);
        }

        replica.Crash();
        Assert.Equal(new LogIndex(reachedTheDisk ? 2 : 1), replica.Driver.Status.LastLog.Index);
    }

    [Fact]
    public void A_life_that_has_ended_takes_no_input_of_any_kind()
    {
        var driver = Leader();
        driver.Submit(new ProposalTag(1), new byte[1]);
        Drive.AllOf(driver);
        driver.StoreFailed("disk full");
        Drive.Drain(driver);

        driver.Tick(new MonotonicTime(10_000), new LogTime(1));
        driver.Campaign();
        driver.NodeSuspected(Second);
        Acknowledge(driver, Second, 2);
        driver.AppliedUpTo(new LogIndex(2));
        driver.StoreDurable(new LogIndex(2));
        driver.SnapshotMade(new SnapshotId(1), Position(1, 1));
        driver.SnapshotNotMade(new SnapshotId(1));
        driver.SnapshotStaged(new SnapshotId(1));
        driver.SnapshotFailed(new SnapshotId(1));
        driver.StoreSwapped(new SnapshotId(1));
        driver.JournalFailed("again");

        Assert.Empty(Drive.Drain(driver));
    }

    private static void Elect(DurableReplica replica)
    {
        var driver = replica.Driver;
        driver.Tick(new MonotonicTime(0), new LogTime(1));
        driver.Campaign();
        replica.Run();
        driver.Receive(new PreVoteReply(true) { From = Second, To = Self, Term = Term.Zero });
        replica.Run();
        driver.Receive(new VoteReply(true) { From = Second, To = Self, Term = new Term(1) });
        replica.Run();
        Acknowledge(driver, Second, 1);
        replica.Run();
        Assert.Equal([Position(1, 1)], replica.Applied);
    }
}
