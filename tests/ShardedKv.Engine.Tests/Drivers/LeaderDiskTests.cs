using System.Collections.Immutable;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Drivers;
using ShardedKv.Raft;
using ShardedKv.Raft.Messages;
using static ShardedKv.Engine.Tests.Drivers.DriverUnderTest;

namespace ShardedKv.Engine.Tests.Drivers;

/// <summary>Elections take five to ten ticks; disks are written as in <see cref="GroupDisksTests"/>, the leader's
/// first.</summary>
public sealed class LeaderDiskTests
{
    private int _tick;

    [Trait("Scenario", "46")]
    [Fact]
    public void A_leader_whose_disk_is_full_hands_over_within_half_an_election_timeout_to_who_has_room()
    {
        var driver = Leader();
        driver.DisksAre(GroupDisksTests.Of("full 0 0"));

        Assert.Equal((6, Second), Assert.Single(Orders(driver, ticks: 10)));
    }

    /// <summary>Nobody waits for it: clients would otherwise be without a leader for an election timeout.</summary>
    [Fact]
    public void A_leader_whose_node_is_about_to_stop_hands_over_with_its_next_tick()
    {
        var driver = Leader();
        driver.DisksAre(GroupDisksTests.Of("stopping 0 0"));

        Assert.Equal((1, Second), Orders(driver, ticks: 10)[0]);
    }

    [Fact]
    public void A_leader_whose_node_stops_hands_over_to_the_best_placed_replica()
    {
        var driver = Leader();
        driver.DisksAre(new GroupDisks(ImmutableDictionary<ReplicaId, DiskReport>.Empty
            .Add(Self, DiskReport.Fine with { IsStopping = true })
            .Add(Second, DiskReport.Fine with { SuccessorRank = 1 })
            .Add(Third, DiskReport.Fine)));

        Assert.Equal((1, Third), Orders(driver, ticks: 10)[0]);
    }

    /// <summary>Writes wait until the next leader has them all.</summary>
    [Fact]
    public void It_hands_over_to_who_has_most_of_the_log()
    {
        var driver = Leader();
        driver.Submit(new ProposalTag(1), new byte[1]);
        Drive.AllOf(driver);
        driver.DisksAre(GroupDisksTests.Of("full 0 0"));

        var orders = Enumerable.Range(1, 8).SelectMany(_ =>
        {
            Acknowledge(driver, Second, 1);
            Acknowledge(driver, Third, 2);
            Tick(driver);
            return Sent<TimeoutNow>(Drive.AllOf(driver));
        });

        Assert.Equal(Third, Assert.Single(orders).To);
    }

    /// <summary>Each says so of itself within a second, and the first that knows must not be in a hurry.</summary>
    [Trait("Scenario", "46")]
    [Theory]
    [InlineData("full full 0"), InlineData("full full full"), InlineData("full 0 away"), InlineData("900 900 900"), InlineData("900 800 0"), InlineData("180 0 0")]
    public void Where_no_majority_is_better_off_it_goes_on_leading(string disks)
    {
        var driver = Leader();
        driver.DisksAre(GroupDisksTests.Of("900 0 0"));
        Assert.Empty(Orders(driver, ticks: 30));

        driver.DisksAre(GroupDisksTests.Of(disks));

        Assert.Empty(Orders(driver, ticks: 200));
        Assert.Equal(ReplicaRole.Leader, driver.Status.Role);
    }

    [Fact]
    public void A_leader_with_a_slow_disk_hands_over_after_three_election_timeouts()
    {
        var driver = Leader();
        driver.DisksAre(GroupDisksTests.Of("900 0 0"));

        Assert.Equal((31, Second), Assert.Single(Orders(driver, ticks: 40)));
    }

    /// <summary>While it is tried writes wait.</summary>
    [Fact]
    public void What_did_not_come_about_is_tried_again_after_ten_election_timeouts()
    {
        var driver = Leader();
        driver.DisksAre(GroupDisksTests.Of("full 0 0"));

        Assert.Equal([6, 106, 206], Orders(driver, ticks: 250).Select(order => order.Tick));
    }

    [Fact]
    public void Who_leads_again_hands_over_again_at_once()
    {
        var driver = Leader();
        driver.DisksAre(GroupDisksTests.Of("full 0 0"));
        Assert.Single(Orders(driver, ticks: 10));
        driver.Receive(Append(2, Position(1, 1), 1));
        Drive.AllOf(driver);

        driver.Receive(new TimeoutNow { From = Second, To = Self, Term = new Term(2) });
        Drive.AllOf(driver);
        driver.Receive(new VoteReply(true) { From = Second, To = Self, Term = new Term(3) });
        Drive.AllOf(driver);
        Acknowledge(driver, Second, 2);
        Drive.AllOf(driver);

        Assert.Equal((ReplicaRole.Leader, new Term(3)), (driver.Status.Role, driver.Status.Term));
        Assert.Equal(Second, Assert.Single(Orders(driver, ticks: 10)).To);
    }

    [Fact]
    public void Clients_writes_are_taken_until_no_majority_has_room()
    {
        var driver = Leader();
        Assert.Empty(driver.WithoutSpace);

        driver.DisksAre(GroupDisksTests.Of("full 0 0"));
        Assert.Empty(driver.WithoutSpace);

        driver.DisksAre(GroupDisksTests.Of("0 full full"));
        Assert.Equal([Second, Third], driver.WithoutSpace.ToArray());
    }

    /// <summary>Ten ticks are the longest timeout, and two more of them pass.</summary>
    [Theory]
    [InlineData("0 0 0", 5, 10), InlineData("full 0 0", 25, 30), InlineData("900 0 0", 25, 30), InlineData("full full full", 5, 10)]
    public void A_follower_whose_disk_holds_the_group_up_stands_for_election_after_all_others(
        string disks, int first, int last)
    {
        var driver = Fresh();
        driver.DisksAre(GroupDisksTests.Of(disks));
        Tick(driver);
        driver.Receive(Append(term: 1, LogPosition.Zero, commit: 0));
        Drive.AllOf(driver);

        // The timeout runs again from the leader's word on.
        var ticks = 0;
        while (driver.Status.Role == ReplicaRole.Follower)
        {
            Tick(driver);
            Drive.AllOf(driver);
            ticks++;
        }

        Assert.InRange(ticks, first, last);
    }

    /// <summary>What the node says of its disk comes from here.</summary>
    [Fact]
    public void The_middle_one_of_the_last_three_writes_says_how_quick_the_journal_is_and_one_that_hangs_does_alone()
    {
        var driver = Leader();
        Assert.Equal([0, 300, 300], ((int[])[300, 300, 10]).Select(took => Write(driver, took)));

        driver.Submit(new ProposalTag(9), new byte[1]);
        Drive.Drain(driver);
        var begun = _tick * 100;
        driver.TimeIs(new MonotonicTime(begun + 999));
        Assert.Equal(300, driver.LogLatency.Time.TotalMilliseconds);
        driver.TimeIs(new MonotonicTime(begun + 1500));
        Assert.Equal(
            (1500, begun + 1500), (driver.LogLatency.Time.TotalMilliseconds, driver.LogLatency.At.Milliseconds));
    }

    /// <returns>What the life says that a write takes, after this one.</returns>
    private double Write(RaftDriver driver, int milliseconds)
    {
        Tick(driver);
        driver.Submit(new ProposalTag(_tick), new byte[1]);
        var write = Assert.Single(Drive.Drain(driver).OfType<WriteJournal>());
        driver.TimeIs(new MonotonicTime((_tick * 100) + milliseconds));
        driver.JournalWritten(write.Token);
        Drive.AllOf(driver);
        _tick += 10;
        Tick(driver);
        return driver.LogLatency.Time.TotalMilliseconds;
    }

    /// <summary>Both followers are heard at each tick, and nobody who is told to lead does.</summary>
    private List<(int Tick, ReplicaId To)> Orders(RaftDriver driver, int ticks)
    {
        var orders = new List<(int, ReplicaId)>();
        for (var tick = 1; tick <= ticks; tick++)
        {
            Acknowledge(driver, Second, driver.Status.LastLog.Index.Value);
            Acknowledge(driver, Third, driver.Status.LastLog.Index.Value);
            Tick(driver);
            orders.AddRange(Sent<TimeoutNow>(Drive.AllOf(driver)).Select(order => (tick, order.To)).Take(1));
        }

        return orders;
    }

    private void Tick(RaftDriver driver) => driver.Tick(new MonotonicTime(++_tick * 100), new LogTime(1));
}
