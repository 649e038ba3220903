using ShardedKv.Core.Life;
using ShardedKv.Engine.Drivers;
using ShardedKv.Raft;
using ShardedKv.Raft.Memberships;
using ShardedKv.Raft.Messages;
using static ShardedKv.Engine.Tests.Drivers.DriverUnderTest;

namespace ShardedKv.Engine.Tests.Drivers;

/// <summary>When the log's front goes, and in which order.</summary>
public sealed class CompactionTests
{
    private static readonly DriverOptions Small = new()
    {
        Compaction = new CompactionOptions { EntriesMin = 4, BytesMin = 1000, TailEntriesMax = 2, TailBytesMax = 100, HeldBytesMax = 50 },
    };

    [Fact]
    public void Enough_of_what_the_store_holds_durably_goes_and_a_tail_of_it_stays()
    {
        var driver = Leader(Small);
        CommitUpTo(driver, 7);

        driver.StoreDurable(new LogIndex(5));
        Assert.Empty(Drive.Drain(driver));
        driver.StoreDurable(new LogIndex(6));

        var write = Assert.IsType<WriteJournal>(Assert.Single(Drive.Drain(driver)));
        Assert.Equal(new ReplicaEvent(new HardState(new Term(1), Self), [], new Compact(Position(4, 1), Three)), write.Event);
        Assert.Equal(Position(4, 1), driver.Status.LogStart);
    }

    [Fact]
    public void The_journals_front_is_deleted_only_when_the_new_start_is_durable()
    {
        var driver = Leader(Small);
        CommitUpTo(driver, 7);
        driver.StoreDurable(new LogIndex(6));
        var write = Assert.Single(Drive.Drain(driver).OfType<WriteJournal>());

        driver.JournalWritten(write.Token);

        // The hard state is event 1, the entry i is event i + 1; entry 5 stays.
        Assert.Equal(Numbered(9), write.Sequence);
        Assert.Equal([new DeleteJournal(Numbered(5))], Drive.Drain(driver));
    }

    [Fact]
    public void Many_bytes_go_before_there_are_many_entries()
    {
        var driver = Leader(Small);
        Commit(driver, 1, bytes: 600);
        Commit(driver, 2, bytes: 600);

        driver.StoreDurable(new LogIndex(3));

        // The last entry alone is larger than the tail may be: nothing stays, which is a reset.
        var write = Assert.IsType<WriteJournal>(Assert.Single(Drive.Drain(driver)));
        Assert.Equal(new LogReset(Position(3, 1), Three), write.Event.Start);
        driver.JournalWritten(write.Token);
        Assert.Equal([new DeleteJournal(Numbered(4))], Drive.Drain(driver));
    }

    [Fact]
    public void What_is_durable_in_the_store_waits_until_it_is_known_to_be_applied()
    {
        var driver = Leader(Small);
        for (var tag = 1; tag <= 5; tag++)
        {
            driver.Submit(new ProposalTag(tag), new byte[1]);
            driver.JournalWritten(Assert.Single(Drive.Drain(driver).OfType<WriteJournal>()).Token);
            Acknowledge(driver, Second, tag + 1);
        }

        Drive.Drain(driver);
        driver.StoreDurable(new LogIndex(6));
        Assert.Empty(Drive.Drain(driver));
        driver.AppliedUpTo(new LogIndex(6));

        Assert.Equal(
            new Compact(Position(4, 1), Three), Assert.Single(Drive.Drain(driver).OfType<WriteJournal>()).Event.Start);
    }

    [Fact]
    public void What_is_held_for_one_stays_though_another_has_fallen_too_far_behind()
    {
        var driver = Leader(Small);
        CommitUpTo(driver, 20);
        driver.HoldLog([new LogIndex(2), new LogIndex(16)]);

        driver.StoreDurable(new LogIndex(20));

        Assert.Equal(
            new Compact(Position(16, 1), Three), Assert.Single(Drive.Drain(driver).OfType<WriteJournal>()).Event.Start);
    }

    [Fact]
    public void A_second_compaction_goes_on_where_the_first_ended()
    {
        var driver = Leader(Small);
        CommitUpTo(driver, 6);
        driver.StoreDurable(new LogIndex(6));
        Drive.AllOf(driver);
        CommitUpTo(driver, 10);

        driver.StoreDurable(new LogIndex(9));
        Assert.Empty(Drive.Drain(driver));
        driver.StoreDurable(new LogIndex(10));

        var effects = Drive.AllOf(driver);
        Assert.Equal(new Compact(Position(8, 1), Three), Assert.Single(effects.OfType<WriteJournal>()).Event.Start);

        // Event 8 is the first compaction, so entry 8 is event 10.
        Assert.Equal(new DeleteJournal(Numbered(10)), Assert.Single(effects.OfType<DeleteJournal>()));
    }

    [Fact]
    public void A_follower_compacts_by_itself()
    {
        var driver = Fresh(Small);
        driver.Receive(Append(1, LogPosition.Zero, 6, [.. Enumerable.Range(1, 6).Select(index => Normal(index, 1))]));
        Drive.AllOf(driver);

        driver.StoreDurable(new LogIndex(6));

        Assert.Equal(
            new Compact(Position(4, 1), Three), Assert.Single(Drive.AllOf(driver).OfType<WriteJournal>()).Event.Start);
    }

    [Fact]
    public void The_members_in_force_at_the_new_start_are_journalled_not_those_of_today()
    {
        var driver = Fresh(Small);
        var learns = new Membership([Self, Second], [], [Third]);
        driver.Receive(Append(
            1, LogPosition.Zero, 7, Normal(1, 1), Normal(2, 1), Change(3, 1, learns), Normal(4, 1), Normal(5, 1), Normal(6, 1), Change(7, 1, Three)));
        Drive.AllOf(driver);

        driver.StoreDurable(new LogIndex(7));

        Assert.Equal(
            new Compact(Position(5, 1), learns), Assert.Single(Drive.AllOf(driver).OfType<WriteJournal>()).Event.Start);
        Assert.Equal(Three, driver.Status.Membership);
    }

    [Fact]
    public void Without_the_option_nothing_ever_goes()
    {
        var driver = Leader(new DriverOptions { Compaction = null });
        CommitUpTo(driver, 50);

        driver.StoreDurable(new LogIndex(50));

        Assert.Empty(Drive.Drain(driver));
        Assert.Equal(LogPosition.Zero, driver.Status.LogStart);
    }

    [Fact]
    public void Compacted_entries_are_what_a_follower_behind_needs_a_snapshot_for_and_those_of_the_tail_are_not()
    {
        var driver = Leader(Small);
        CommitUpTo(driver, 6);
        driver.StoreDurable(new LogIndex(6));
        Drive.AllOf(driver);

        Reject(driver, Third, previous: 6, next: 5);
        Assert.Equal([5L, 6], Sent<AppendEntries>(Drive.Drain(driver)).SelectMany(append => append.Entries).Select(entry => entry.Index.Value));
        Reject(driver, Third, previous: 4, next: 4);
        Assert.IsType<MakeSnapshot>(Assert.Single(Drive.Drain(driver)));
    }

    /// <summary>A hundred entries of 10 bytes, of which the tail has 5 in any case and 30 at most.</summary>
    [Theory]
    [InlineData(null, 95), InlineData(100, 95), InlineData(96, 95), InlineData(80, 80), InlineData(69, 70), InlineData(0, 70)]
    public void More_than_a_short_tail_stays_only_for_a_follower_that_lacks_it(int? slowest, long start)
    {
        var options = new CompactionOptions { EntriesMin = 1, TailBytesMin = 50, TailBytesMax = 300 };
        var log = new LogSizes(new LogIndex(0), [.. Enumerable.Range(1, 100).Select(index => new Entry(new LogIndex(index), new Term(1), EntryKind.Normal, new byte[10]))]);
        FollowerStatus[] followers = slowest is { } match ? [new(Second, new LogIndex(100)), new(new ReplicaId(3), new LogIndex(match))] : [];

        Assert.Equal(new LogIndex(start),
            Compaction.NextLogStart(options, log, durable: new LogIndex(100), heldFrom: [], [.. followers]));
    }

    [Fact]
    public void A_sleeping_group_keeps_only_a_short_tail_for_a_read_only_replica_that_is_away()
    {
        var entries = Enumerable.Range(1, 100)
            .Select(index => new Entry(new LogIndex(index), new Term(1), EntryKind.Normal, new byte[100_000]));
        var log = new LogSizes(LogIndex.Zero, [.. entries]);
        FollowerStatus away = new(Second, LogIndex.Zero) { IsReadOnly = true };

        var start = Compaction.NextLogStart(
            Compaction.LimitsWhileAsleep(new CompactionOptions()), log, log.Last, heldFrom: [], [away]);

        Assert.Equal(new LogIndex(98), start);
    }

    private static void CommitUpTo(RaftDriver driver, long index)
    {
        while (driver.Status.LastLog.Index.Value < index)
        {
            Commit(driver, driver.Status.LastLog.Index.Value);
        }
    }
}
