using ShardedKv.Core.Requests;
using ShardedKv.Engine.Drivers;
using static ShardedKv.Engine.Tests.Drivers.DriverUnderTest;

namespace ShardedKv.Engine.Tests.Drivers;

/// <summary>Linearizable reads, at the leader and elsewhere.</summary>
public sealed class ReadTests
{
    [Fact]
    public void Reads_are_served_when_the_store_has_reached_their_index()
    {
        var driver = Leader();
        driver.Submit(new ProposalTag(1), new byte[] { 1 });
        var write = Assert.Single(Drive.Drain(driver).OfType<WriteJournal>());
        driver.JournalWritten(write.Token);
        Acknowledge(driver, Second, 2);
        var apply = Assert.Single(Drive.Drain(driver).OfType<Apply>());

        driver.Read(new ReadTag(7), ReadMode.Linearizable, default);
        AnswerRound(driver);
        Assert.Empty(Drive.Drain(driver).OfType<ServeReads>());
        driver.AppliedUpTo(apply.Entry.Index);

        Assert.Equal(new ReadTag(7), Assert.Single(Assert.Single(Drive.Drain(driver).OfType<ServeReads>()).Tags));
    }

    [Fact]
    public void Reads_that_wait_are_refused_when_leadership_is_lost()
    {
        var driver = Leader();
        driver.Read(new ReadTag(7), ReadMode.Linearizable, default);
        Drive.Drain(driver);

        driver.Receive(Append(2, Position(1, 1), 0));

        var refused = Assert.Single(Drive.Drain(driver).OfType<RefuseReads>());
        Assert.Equal((new ReadTag(7), RefusalKind.LeadershipLost), (Assert.Single(refused.Tags), refused.Kind));
    }

    [Fact]
    public void What_the_store_decides_is_served_at_once_by_who_knows_no_leader()
    {
        var driver = Fresh();

        driver.Read(new ReadTag(7), ReadMode.Local, default);

        Assert.Equal([new ReadTag(7)], Assert.IsType<ServeReads>(Assert.Single(Drive.Drain(driver))).Tags.ToArray());
    }

    [Fact]
    public void A_life_that_is_over_serves_not_even_its_store()
    {
        var driver = Fresh();
        driver.StoreFailed("disk");
        Drive.Drain(driver);

        driver.Read(new ReadTag(7), ReadMode.Local, default);

        Assert.Equal(RefusalKind.NotLeader, Assert.IsType<RefuseReads>(Assert.Single(Drive.Drain(driver))).Kind);
    }

    [Fact]
    public void A_tier_is_made_sure_of_by_its_mode()
    {
        Assert.Equal(ReadMode.Linearizable, ReadMode.Of(ReadTier.Linearizable));
        Assert.Equal(ReadMode.Lease, ReadMode.Of(ReadTier.Lease));
        Assert.Equal(ReadMode.Local, ReadMode.Of(ReadTier.Session(SessionToken.Empty)));
        Assert.Equal(ReadMode.Bounded(TimeSpan.FromSeconds(5)), ReadMode.Of(ReadTier.Bounded(TimeSpan.FromSeconds(5))));
        Assert.Equal(ReadMode.Local, ReadMode.Of(ReadTier.Eventual));
    }
}
