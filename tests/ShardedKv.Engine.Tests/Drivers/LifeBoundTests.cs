using ShardedKv.Engine.Drivers;
using ShardedKv.Raft;
using ShardedKv.Raft.Messages;
using static ShardedKv.Engine.Tests.Drivers.DriverUnderTest;

namespace ShardedKv.Engine.Tests.Drivers;

/// <summary>What happens at the bounds, those of proposals apart.</summary>
public sealed class LifeBoundTests
{
    [Fact]
    public void Reads_beyond_their_bound_are_busy_until_earlier_ones_are_answered()
    {
        var driver = Leader(new DriverOptions { ReadsMax = 2 });
        for (var tag = 1; tag <= 3; tag++)
        {
            driver.Read(new ReadTag(tag), ReadMode.Linearizable, default);
        }

        var effects = Drive.Drain(driver);
        var refused = Assert.Single(effects.OfType<RefuseReads>());
        Assert.Equal((new ReadTag(3), RefusalKind.Busy), (Assert.Single(refused.Tags), refused.Kind));
        Round(driver, effects);
        Round(driver, Drive.Drain(driver));
        Drive.AllOf(driver);
        driver.Read(new ReadTag(4), ReadMode.Linearizable, default);
        Assert.Empty(Drive.Drain(driver).OfType<RefuseReads>());
    }

    [Fact]
    public void While_too_many_writes_are_out_what_arrives_is_dropped_like_a_lost_message()
    {
        var driver = Fresh(new DriverOptions { JournalWritesMax = 2 });
        driver.Receive(Append(1, LogPosition.Zero, 0, Normal(1, 1)));
        driver.Receive(Append(1, Position(1, 1), 0, Normal(2, 1)));
        var writes = Drive.Drain(driver).OfType<WriteJournal>().ToList();
        Assert.Equal(2, writes.Count);

        driver.Receive(Append(1, Position(2, 1), 0, Normal(3, 1)));
        Assert.Empty(Drive.Drain(driver));
        driver.JournalWritten(writes[0].Token);
        Drive.Drain(driver);
        driver.Receive(Append(1, Position(2, 1), 0, Normal(3, 1)));

        Assert.Equal(
            Position(3, 1), Assert.Single(Drive.Drain(driver).OfType<WriteJournal>()).Event.Entries[^1].Position);
    }

    [Fact]
    public void While_too_much_is_to_be_applied_no_more_is_taken_from_the_leader_but_its_heartbeats_are()
    {
        var driver = Fresh(new DriverOptions { ApplyingBytesMax = 100 });
        driver.Receive(Append(1, LogPosition.Zero, 2, Normal(1, 1, bytes: 60), Normal(2, 1, bytes: 60)));
        driver.JournalWritten(Assert.Single(Drive.Drain(driver).OfType<WriteJournal>()).Token);
        Assert.Equal(2, Drive.Drain(driver).OfType<Apply>().Count());

        driver.Receive(Append(1, Position(2, 1), 2, Normal(3, 1)));
        Assert.Empty(Drive.Drain(driver));
        driver.Receive(Append(1, Position(2, 1), 2));
        Assert.Single(Sent<AppendAccepted>(Drive.Drain(driver)));
        driver.AppliedUpTo(new LogIndex(1));
        driver.Receive(Append(1, Position(2, 1), 2, Normal(3, 1)));

        Assert.Single(Drive.Drain(driver).OfType<WriteJournal>());
    }

    [Fact]
    public void Options_out_of_their_range_do_not_start()
    {
        Assert.Throws<InvariantException>(() => Fresh(new DriverOptions { ReadsMax = 0 }));
        Assert.Throws<InvariantException>(
            () => Fresh(new DriverOptions { Compaction = new CompactionOptions { EntriesMin = 0 } }));
        Assert.Throws<InvariantException>(
            () => Fresh(new DriverOptions { Compaction = new CompactionOptions { TailEntriesMax = -1 } }));
    }

    private static void Round(RaftDriver driver, IEnumerable<DriverEffect> effects)
    {
        foreach (var append in Sent<AppendEntries>(effects).Where(append => append.To == Second))
        {
            Acknowledge(driver, Second, append.Last.Value, append.ReadRound);
        }
    }
}
