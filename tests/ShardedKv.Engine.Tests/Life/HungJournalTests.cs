using ShardedKv.Core.Requests;
using ShardedKv.Engine.Life;
using ShardedKv.Raft;
using ShardedKv.Raft.Messages;
using static ShardedKv.Engine.Tests.Life.LifeUnderTest;

namespace ShardedKv.Engine.Tests.Life;

/// <summary>A leader whose own journal hangs while its followers' do not. The longest election timeout is ten ticks.</summary>
public sealed class HungJournalTests
{
    private int _tick;

    [Trait("Scenario", "21a")]
    [Fact]
    public void It_hands_over_after_the_longest_election_timeout_to_who_has_the_whole_log_and_once()
    {
        var life = Leader();
        Propose(life, 1);

        var orders = Enumerable.Range(1, 100).SelectMany(tick => Orders(life, 2, 2).Select(order => (tick, order.To))).ToList();

        Assert.Equal([(12, Second)], orders);
        Assert.Equal((new LogIndex(2), new LogIndex(1)), (life.Status.Commit, life.Status.Applied));
    }

    [Fact]
    public void Another_write_that_hangs_is_another_reason()
    {
        var life = Leader();
        var write = Propose(life, 1);
        Assert.Single(Enumerable.Range(1, 100).SelectMany(_ => Orders(life, 2, 2)));

        life.JournalWritten(write);
        Drive.AllOf(life);
        Propose(life, 2);

        Assert.Single(Enumerable.Range(1, 100).SelectMany(_ => Orders(life, 3, 3)));
    }

    /// <summary>As on one machine, whose nodes share the disk: the next leader would be no better off.</summary>
    [Theory]
    [InlineData(1, 1)]
    [InlineData(2, 1)]
    public void While_no_majority_without_it_has_the_entry_it_goes_on_leading(long second, long third)
    {
        var life = Leader();
        Propose(life, 1);

        Assert.Empty(Enumerable.Range(1, 100).SelectMany(_ => Orders(life, second, third)));
        Assert.Equal(ReplicaRole.Leader, life.Status.Role);
    }

    [Fact]
    public void A_journal_that_is_slow_and_completes_its_writes_is_no_reason()
    {
        var life = Leader();
        for (var proposal = 1; proposal <= 10; proposal++)
        {
            var write = Propose(life, proposal);

            Assert.Empty(Enumerable.Range(1, 10).SelectMany(_ => Orders(life, proposal + 1, proposal + 1)));
            life.JournalWritten(write);
            Drive.AllOf(life);
        }
    }

    /// <returns>The write, which is out.</returns>
    private static PersistToken Propose(ReplicaLife life, long tag)
    {
        life.Submit(new ProposalTag(tag), new byte[1]);
        return Assert.Single(Drive.Drain(life).OfType<WriteJournal>()).Token;
    }

    /// <summary>A tick, in which both followers are heard: their logs are durable up to there.</summary>
    private IEnumerable<TimeoutNow> Orders(ReplicaLife life, long second, long third)
    {
        Acknowledge(life, Second, second);
        Acknowledge(life, Third, third);
        life.Tick(new MonotonicTime(++_tick * 100), new LogTime(1));
        return Sent<TimeoutNow>(Drive.Drain(life));
    }
}
