using ShardedKv.Core.Requests;
using ShardedKv.Engine.Drivers;
using ShardedKv.Raft;
using ShardedKv.Raft.Leases;
using static ShardedKv.Engine.Tests.Drivers.DriverUnderTest;

namespace ShardedKv.Engine.Tests.Drivers;

/// <summary>Reads without a round, under a lease of 500 ms without drift.</summary>
public sealed class LeaseReadTests
{
    private static readonly ReplicaOptions Leases = new() { Self = Self, Lease = new LeaseOptions(500, 0) };

    [Fact]
    public void Under_a_lease_a_read_is_given_out_at_once_with_the_term_to_ask_about()
    {
        var driver = WithLease(at: 100);

        driver.Read(new ReadTag(1), ReadMode.Lease, new MonotonicTime(200));

        var serve = Assert.IsType<ServeLeaseReads>(Assert.Single(Drive.Drain(driver)));
        Assert.Equal((new ReadTag(1), new Term(1)), (Assert.Single(serve.Tags), serve.Term));
        Assert.True(driver.HoldsLease(serve.Term, new MonotonicTime(599)));
        Assert.False(driver.HoldsLease(serve.Term, new MonotonicTime(600)));
    }

    [Fact]
    public void It_waits_until_the_store_has_reached_its_index()
    {
        var driver = WithLease(at: 100);
        driver.Submit(new ProposalTag(1), new byte[1]);
        driver.JournalWritten(Assert.Single(Drive.Drain(driver).OfType<WriteJournal>()).Token);
        Acknowledge(driver, Second, 2);
        Drive.Drain(driver);

        driver.Read(new ReadTag(1), ReadMode.Lease, new MonotonicTime(200));
        Assert.Empty(Drive.Drain(driver));
        driver.AppliedUpTo(new LogIndex(2));

        Assert.Equal([new ReadTag(1)], Assert.Single(Drive.Drain(driver).OfType<ServeLeaseReads>()).Tags.ToArray());
    }

    [Fact]
    public void Once_the_lease_is_over_a_round_confirms_it_instead()
    {
        var driver = WithLease(at: 100);

        driver.Read(new ReadTag(1), ReadMode.Lease, new MonotonicTime(600));
        AnswerRound(driver);

        var effects = Drive.Drain(driver);
        Assert.Empty(effects.OfType<ServeLeaseReads>());
        Assert.Equal([new ReadTag(1)], Assert.Single(effects.OfType<ServeReads>()).Tags.ToArray());
    }

    [Fact]
    public void A_lease_ends_with_its_term()
    {
        var driver = WithLease(at: 100);
        driver.Read(new ReadTag(1), ReadMode.Lease, new MonotonicTime(200));
        var serve = Assert.Single(Drive.Drain(driver).OfType<ServeLeaseReads>());

        driver.Receive(Append(2, Position(1, 1), 1));

        Assert.False(driver.HoldsLease(serve.Term, new MonotonicTime(201)));
    }

    [Fact]
    public void A_life_that_is_over_holds_no_lease()
    {
        var driver = WithLease(at: 100);

        driver.JournalFailed("disk");

        Assert.False(driver.HoldsLease(new Term(1), new MonotonicTime(200)));
    }

    [Fact]
    public void Without_leases_a_round_confirms_every_read()
    {
        var driver = Leader();
        AnswerRound(driver);

        driver.Read(new ReadTag(1), ReadMode.Lease, new MonotonicTime(100));
        Assert.Empty(Drive.Drain(driver).OfType<ServeLeaseReads>());
        driver.Read(new ReadTag(2), ReadMode.Lease, new MonotonicTime(100));
        driver.Tick(new MonotonicTime(100), new LogTime(1));
        AnswerRound(driver);
        AnswerRound(driver);

        Assert.False(driver.HoldsLease(new Term(1), new MonotonicTime(100)));
    }

    [Fact]
    public void Who_does_not_lead_refuses_with_a_hint()
    {
        var driver = Fresh(raft: Leases);
        driver.Receive(Append(1, LogPosition.Zero, 0));
        Drive.AllOf(driver);

        driver.Read(new ReadTag(1), ReadMode.Lease, new MonotonicTime(100));

        var refused = Assert.IsType<RefuseReads>(Assert.Single(Drive.Drain(driver)));
        Assert.Equal((RefusalKind.NotLeader, Second), (refused.Kind, refused.LeaderHint!.Value));
    }

    /// <summary>Whose round of that tick a quorum has answered.</summary>
    private static RaftDriver WithLease(long at)
    {
        var driver = Leader(raft: Leases);
        driver.Tick(new MonotonicTime(at), new LogTime(1));
        AnswerRound(driver);
        Drive.AllOf(driver);
        return driver;
    }
}
