using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Drivers;
using ShardedKv.Engine.Sessions;
using static ShardedKv.Engine.Tests.Drivers.DriverUnderTest;

namespace ShardedKv.Engine.Tests.Drivers;

/// <summary>A replica keeps within the memory that its node has for the log.</summary>
public sealed class LogMemoryLimitsTests
{
    private const int Mebibyte = 1 << 20;

    [Fact]
    public void Proposals_beyond_a_quarter_of_the_room_are_busy_until_there_is_more()
    {
        var driver = Leader();
        driver.SetLogMemoryBudget(8 * Mebibyte);
        for (var tag = 1; tag <= 3; tag++)
        {
            driver.Submit(new ProposalTag(tag), new byte[Mebibyte]);
        }

        driver.SetLogMemoryBudget(16 * Mebibyte);
        driver.Submit(new ProposalTag(4), new byte[Mebibyte]);

        var refused = Assert.Single(Drive.Drain(driver).OfType<RefuseProposals>());
        Assert.Equal((new ProposalTag(3), RefusalKind.Busy), (Assert.Single(refused.Tags), refused.Kind));
        Assert.InRange(driver.LogBytes, 3 * Mebibyte, (3 * Mebibyte) + 100);
    }

    [Fact]
    public void The_tail_that_is_kept_for_a_follower_shrinks_with_the_room()
    {
        var driver = Leader();
        driver.SetLogMemoryBudget(1_000 * Mebibyte);
        for (var tag = 1; tag <= 10; tag++)
        {
            Commit(driver, tag, Mebibyte);
        }

        driver.StoreDurable(driver.Status.Applied);
        Drive.AllOf(driver);
        Assert.InRange(driver.LogBytes, 10 * Mebibyte, 11 * Mebibyte);

        driver.SetLogMemoryBudget(10 * Mebibyte);

        Drive.AllOf(driver);
        Assert.InRange(driver.LogBytes, 2 * Mebibyte, 3 * Mebibyte);
    }

    [Theory]
    [InlineData(true, 10), InlineData(false, 50)]
    public void An_entry_has_only_as_many_commands_that_load_values_as_there_is_room_for(bool loads, int expected)
    {
        var driver = Leader();
        driver.SetLogMemoryBudget(40 * Mebibyte);
        var key = Key.FromText("a");
        var batch = new Batch([new Put(key, new byte[1]), loads ? new Get(key) : new Delete(key)]);
        for (var tag = 1; tag <= 51; tag++)
        {
            var stamp = new SessionStamp(new SessionId(Guid.NewGuid()), new LogTime(1), 1, 0);
            driver.Submit(new ProposalTag(tag), CommandCodec.Encode(new Command(stamp, batch)));
        }

        // The first command has an entry of its own, and the others gather while that is written.
        driver.JournalWritten(Assert.Single(Drive.Drain(driver).OfType<WriteJournal>()).Token);

        var entry = Assert.Single(Assert.Single(Drive.Drain(driver).OfType<WriteJournal>()).Event.Entries);
        Assert.Equal(expected, driver.ProposedAt(entry.Position).Length);
    }
}
