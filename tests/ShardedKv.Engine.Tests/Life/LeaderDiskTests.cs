using System.Collections.Immutable;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Life;
using ShardedKv.Raft;
using ShardedKv.Raft.Messages;
using static ShardedKv.Engine.Tests.Life.LifeUnderTest;

namespace ShardedKv.Engine.Tests.Life;

/// <summary>Elections take five to ten ticks; disks are written as in <see cref="GroupDisksTests"/>, the leader's first.</summary>
public sealed class LeaderDiskTests
{
    private int _tick;

    [Trait("Scenario", "46")]
    [Fact]
    public void A_leader_whose_disk_is_full_hands_over_within_half_an_election_timeout_to_who_has_room()
    {
        var life = Leader();
        life.DisksAre(GroupDisksTests.Of("full 0 0"));

        Assert.Equal((6, Second), Assert.Single(Orders(life, ticks: 10)));
    }

    /// <summary>Nobody waits for it: clients would otherwise be without a leader for an election timeout.</summary>
    [Fact]
    public void A_leader_whose_node_is_about_to_stop_hands_over_with_its_next_tick()
    {
        var life = Leader();
        life.DisksAre(GroupDisksTests.Of("stopping 0 0"));

        Assert.Equal((1, Second), Orders(life, ticks: 10)[0]);
    }

    [Fact]
    public void A_leader_whose_node_stops_hands_over_to_the_best_placed_replica()
    {
        var life = Leader();
        life.DisksAre(new GroupDisks(ImmutableDictionary<ReplicaId, DiskReport>.Empty
            .Add(Self, DiskReport.Fine with { IsStopping = true })
            .Add(Second, DiskReport.Fine with { SuccessorRank = 1 })
            .Add(Third, DiskReport.Fine)));

        Assert.Equal((1, Third), Orders(life, ticks: 10)[0]);
    }

    /// <summary>Writes wait until the next leader has them all.</summary>
    [Fact]
    public void It_hands_over_to_who_has_most_of_the_log()
    {
        var life = Leader();
        life.Submit(new ProposalTag(1), new byte[1]);
        Drive.AllOf(life);
        life.DisksAre(GroupDisksTests.Of("full 0 0"));

        var orders = Enumerable.Range(1, 8).SelectMany(_ =>
        {
            Acknowledge(life, Second, 1);
            Acknowledge(life, Third, 2);
            Tick(life);
            return Sent<TimeoutNow>(Drive.AllOf(life));
        });

        Assert.Equal(Third, Assert.Single(orders).To);
    }

    /// <summary>Each says so of itself within a second, and the first that knows must not be in a hurry.</summary>
    [Trait("Scenario", "46")]
    [Theory]
    [InlineData("full full 0"), InlineData("full full full"), InlineData("full 0 away"), InlineData("900 900 900"), InlineData("900 800 0"), InlineData("180 0 0")]
    public void Where_no_majority_is_better_off_it_goes_on_leading(string disks)
    {
        var life = Leader();
        life.DisksAre(GroupDisksTests.Of("900 0 0"));
        Assert.Empty(Orders(life, ticks: 30));

        life.DisksAre(GroupDisksTests.Of(disks));

        Assert.Empty(Orders(life, ticks: 200));
        Assert.Equal(ReplicaRole.Leader, life.Status.Role);
    }

    [Fact]
    public void A_leader_with_a_slow_disk_hands_over_after_three_election_timeouts()
    {
        var life = Leader();
        life.DisksAre(GroupDisksTests.Of("900 0 0"));

        Assert.Equal((31, Second), Assert.Single(Orders(life, ticks: 40)));
    }

    /// <summary>While it is tried writes wait.</summary>
    [Fact]
    public void What_did_not_come_about_is_tried_again_after_ten_election_timeouts()
    {
        var life = Leader();
        life.DisksAre(GroupDisksTests.Of("full 0 0"));

        Assert.Equal([6, 106, 206], Orders(life, ticks: 250).Select(order => order.Tick));
    }

    [Fact]
    public void Who_leads_again_hands_over_again_at_once()
    {
        var life = Leader();
        life.DisksAre(GroupDisksTests.Of("full 0 0"));
        Assert.Single(Orders(life, ticks: 10));
        life.Receive(Append(2, Position(1, 1), 1));
        Drive.AllOf(life);

        life.Receive(new TimeoutNow { From = Second, To = Self, Term = new Term(2) });
        Drive.AllOf(life);
        life.Receive(new VoteReply(true) { From = Second, To = Self, Term = new Term(3) });
        Drive.AllOf(life);
        Acknowledge(life, Second, 2);
        Drive.AllOf(life);

        Assert.Equal((ReplicaRole.Leader, new Term(3)), (life.Status.Role, life.Status.Term));
        Assert.Equal(Second, Assert.Single(Orders(life, ticks: 10)).To);
    }

    [Fact]
    public void Clients_writes_are_taken_until_no_majority_has_room()
    {
        var life = Leader();
        Assert.Empty(life.WithoutRoom);

        life.DisksAre(GroupDisksTests.Of("full 0 0"));
        Assert.Empty(life.WithoutRoom);

        life.DisksAre(GroupDisksTests.Of("0 full full"));
        Assert.Equal([Second, Third], life.WithoutRoom.ToArray());
    }

    /// <summary>Ten ticks are the longest timeout, and two more of them pass.</summary>
    [Theory]
    [InlineData("0 0 0", 5, 10), InlineData("full 0 0", 25, 30), InlineData("900 0 0", 25, 30), InlineData("full full full", 5, 10)]
    public void A_follower_whose_disk_holds_the_group_up_stands_for_election_after_all_others(string disks, int first, int last)
    {
        var life = Fresh();
        life.DisksAre(GroupDisksTests.Of(disks));
        Tick(life);
        life.Receive(Append(term: 1, LogPosition.Zero, commit: 0));
        Drive.AllOf(life);

        // The timeout runs again from the leader's word on.
        var ticks = 0;
        while (life.Status.Role == ReplicaRole.Follower)
        {
            Tick(life);
            Drive.AllOf(life);
            ticks++;
        }

        Assert.InRange(ticks, first, last);
    }

    /// <summary>What the node says of its disk comes from here.</summary>
    [Fact]
    public void The_middle_one_of_the_last_three_writes_says_how_quick_the_journal_is_and_one_that_hangs_does_alone()
    {
        var life = Leader();
        Assert.Equal([0, 300, 300], ((int[])[300, 300, 10]).Select(took => Write(life, took)));

        life.Submit(new ProposalTag(9), new byte[1]);
        Drive.Drain(life);
        var begun = _tick * 100;
        life.TimeIs(new MonotonicTime(begun + 999));
        Assert.Equal(300, life.JournalPace.Time.TotalMilliseconds);
        life.TimeIs(new MonotonicTime(begun + 1500));
        Assert.Equal((1500, begun + 1500), (life.JournalPace.Time.TotalMilliseconds, life.JournalPace.At.Milliseconds));
    }

    /// <returns>What the life says that a write takes, after this one.</returns>
    private double Write(ReplicaLife life, int milliseconds)
    {
        Tick(life);
        life.Submit(new ProposalTag(_tick), new byte[1]);
        var write = Assert.Single(Drive.Drain(life).OfType<WriteJournal>());
        life.TimeIs(new MonotonicTime((_tick * 100) + milliseconds));
        life.JournalWritten(write.Token);
        Drive.AllOf(life);
        _tick += 10;
        Tick(life);
        return life.JournalPace.Time.TotalMilliseconds;
    }

    /// <summary>Both followers are heard at each tick, and nobody who is told to lead does.</summary>
    private List<(int Tick, ReplicaId To)> Orders(ReplicaLife life, int ticks)
    {
        var orders = new List<(int, ReplicaId)>();
        for (var tick = 1; tick <= ticks; tick++)
        {
            Acknowledge(life, Second, life.Status.LastLog.Index.Value);
            Acknowledge(life, Third, life.Status.LastLog.Index.Value);
            Tick(life);
            orders.AddRange(Sent<TimeoutNow>(Drive.AllOf(life)).Select(order => (tick, order.To)).Take(1));
        }

        return orders;
    }

    private void Tick(ReplicaLife life) => life.Tick(new MonotonicTime(++_tick * 100), new LogTime(1));
}
