using ShardedKv.Core.Requests;
using ShardedKv.Engine.Drivers;
using ShardedKv.Raft;
using ShardedKv.Raft.Messages;
using static ShardedKv.Engine.Tests.Drivers.DriverUnderTest;

namespace ShardedKv.Engine.Tests.Drivers;

/// <summary>A leader whose own journal hangs while its followers' do not. The longest election timeout is ten
/// ticks.</summary>
public sealed class HungJournalTests
{
    private int _tick;

    [Trait("Scenario", "21a")]
    [Fact]
    public void It_hands_over_after_the_longest_election_timeout_to_who_has_the_whole_log_and_once()
    {
        var driver = Leader();
        Propose(driver, 1);

        var orders = Enumerable.Range(1, 100).SelectMany(tick => Orders(driver, 2, 2).Select(order => (tick, order.To))).ToList();

        Assert.Equal([(12, Second)], orders);
        Assert.Equal((new LogIndex(2), new LogIndex(1)), (driver.Status.Commit, driver.Status.Applied));
    }

    [Fact]
    public void Another_write_that_hangs_is_another_reason()
    {
        var driver = Leader();
        var write = Propose(driver, 1);
        Assert.Single(Enumerable.Range(1, 100).SelectMany(_ => Orders(driver, 2, 2)));

        driver.JournalWritten(write);
        Drive.AllOf(driver);
        Propose(driver, 2);

        Assert.Single(Enumerable.Range(1, 100).SelectMany(_ => Orders(driver, 3, 3)));
    }

    /// <summary>As on one machine, whose nodes share the disk: the next leader would be no better off.</summary>
    [Theory]
    [InlineData(1, 1)]
    [InlineData(2, 1)]
    public void While_no_majority_without_it_has_the_entry_it_goes_on_leading(long second, long third)
    {
        var driver = Leader();
        Propose(driver, 1);

        Assert.Empty(Enumerable.Range(1, 100).SelectMany(_ => Orders(driver, second, third)));
        Assert.Equal(ReplicaRole.Leader, driver.Status.Role);
    }

    [Fact]
    public void A_journal_that_is_slow_and_completes_its_writes_is_no_reason()
    {
        var driver = Leader();
        for (var proposal = 1; proposal <= 10; proposal++)
        {
            var write = Propose(driver, proposal);

            Assert.Empty(Enumerable.Range(1, 10).SelectMany(_ => Orders(driver, proposal + 1, proposal + 1)));
            driver.JournalWritten(write);
            Drive.AllOf(driver);
        }
    }

    /// <returns>The write, which is out.</returns>
    private static PersistToken Propose(RaftDriver driver, long tag)
    {
        driver.Submit(new ProposalTag(tag), new byte[1]);
        return Assert.Single(Drive.Drain(driver).OfType<WriteJournal>()).Token;
    }

    /// <summary>A tick, in which both followers are heard: their logs are durable up to there.</summary>
    private IEnumerable<TimeoutNow> Orders(RaftDriver driver, long second, long third)
    {
        Acknowledge(driver, Second, second);
        Acknowledge(driver, Third, third);
        driver.Tick(new MonotonicTime(++_tick * 100), new LogTime(1));
        return Sent<TimeoutNow>(Drive.Drain(driver));
    }
}
