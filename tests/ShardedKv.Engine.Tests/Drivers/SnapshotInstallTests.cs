using ShardedKv.Core.Life;
using ShardedKv.Engine.Drivers;
using ShardedKv.Raft;
using ShardedKv.Raft.Memberships;
using ShardedKv.Raft.Messages;
using ShardedKv.Raft.Snapshots;
using static ShardedKv.Engine.Tests.Drivers.DriverUnderTest;

namespace ShardedKv.Engine.Tests.Drivers;

/// <summary>A follower's way from the pointer to a snapshot to its acknowledgement, step by step.</summary>
public sealed class SnapshotInstallTests
{
    private static readonly Membership Learns = new([Self, Second], [], [Third]);
    private static readonly SnapshotReference Snapshot = new(Second, new SnapshotId(7), Position(8, 1), Learns);

    [Fact]
    public void It_is_fetched_swapped_in_journalled_and_then_acknowledged_in_this_order()
    {
        var driver = Fresh();
        driver.Receive(Pointer());

        var effects = Drive.AllOf(driver);
        Assert.Equal([new FetchSnapshot(Snapshot)], effects.OfType<FetchSnapshot>());
        Assert.Empty(effects.OfType<SwapStore>());
        driver.SnapshotStaged(Snapshot.Id);
        Assert.Equal([new SwapStore(Snapshot)], Drive.Drain(driver));
        driver.StoreSwapped(Snapshot.Id);

        var write = Assert.IsType<WriteJournal>(Assert.Single(Drive.Drain(driver)));
        Assert.Equal(
            new ReplicaEvent(new HardState(new Term(1), null), [], new LogReset(Position(8, 1), Learns)), write.Event);
        driver.JournalWritten(write.Token);

        effects = Drive.Drain(driver);
        Assert.Equal(new DeleteJournal(write.Sequence.Before()), effects[0]);
        Assert.Equal(new LogIndex(8), Assert.Single(Sent<AppendAccepted>(effects)).Match);
        Assert.Equal((new LogIndex(8), Learns), (driver.Status.Applied, driver.Status.Membership));
    }

    [Fact]
    public void The_store_is_swapped_only_when_what_was_given_out_before_is_applied()
    {
        var driver = Fresh();
        driver.Receive(Append(1, LogPosition.Zero, 2, Normal(1, 1), Normal(2, 1)));
        var effects = Drive.Drain(driver);
        Written(driver, effects);
        effects = Drive.Drain(driver);
        Assert.Equal(2, effects.OfType<Apply>().Count());
        driver.Receive(Pointer());
        Drive.Drain(driver);

        driver.SnapshotStaged(Snapshot.Id);
        driver.AppliedUpTo(new LogIndex(1));
        Assert.Empty(Drive.Drain(driver));
        driver.AppliedUpTo(new LogIndex(2));

        Assert.Equal([new SwapStore(Snapshot)], Drive.Drain(driver));
    }

    [Fact]
    public void A_tail_after_the_snapshots_own_position_stays_and_the_entries_are_not_written_again()
    {
        var driver = Fresh();
        driver.Receive(
            new InstallSnapshot(Snapshot with { Membership = Three }) { From = Second, To = Self, Term = new Term(1) });
        Drive.AllOf(driver);
        driver.Receive(Append(1, LogPosition.Zero, 0, [.. Enumerable.Range(1, 10).Select(index => Normal(index, 1))]));
        Drive.AllOf(driver);

        driver.SnapshotStaged(Snapshot.Id);
        driver.StoreSwapped(Snapshot.Id);

        var write = Assert.Single(Drive.Drain(driver).OfType<WriteJournal>());
        Assert.Equal(new Compact(Position(8, 1), Three), write.Event.Start);
        Assert.Empty(write.Event.Entries);
        driver.JournalWritten(write.Token);
        driver.Receive(Append(1, Position(10, 1), 10));
        Assert.Equal([9L, 10], Drive.AllOf(driver).OfType<Apply>().Select(apply => apply.Entry.Index.Value));
    }

    [Trait("Scenario", "21c")]
    [Fact]
    public void A_stale_tail_goes_with_the_reset_and_what_the_leader_sends_next_is_applied_without_a_gap()
    {
        var driver = Fresh();
        driver.Receive(Append(1, LogPosition.Zero, 2, [.. Enumerable.Range(1, 10).Select(index => Normal(index, 1))]));
        Drive.AllOf(driver);
        var newer = Snapshot with { Position = Position(8, 2) };
        driver.Receive(new InstallSnapshot(newer) { From = Third, To = Self, Term = new Term(2) });
        Drive.AllOf(driver);
        driver.SnapshotStaged(newer.Id);
        driver.StoreSwapped(newer.Id);
        Assert.Equal(new LogReset(Position(8, 2), Learns), Assert.Single(Drive.AllOf(driver).OfType<WriteJournal>()).Event.Start);

        driver.Receive(new AppendEntries(Position(8, 2), [Normal(9, 2)], new LogIndex(9), 0) { From = Third, To = Self, Term = new Term(2) });

        Assert.Equal([Position(9, 2)], Drive.AllOf(driver).OfType<Apply>().Select(apply => apply.Entry.Position));
    }

    [Fact]
    public void A_fetch_that_fails_leaves_the_store_is_told_to_the_source_and_may_be_tried_again()
    {
        var driver = Fresh();
        driver.Receive(Pointer());
        Drive.AllOf(driver);

        driver.SnapshotFailed(Snapshot.Id);

        Assert.Equal(Snapshot.Id, Assert.Single(Sent<SnapshotRefused>(Drive.AllOf(driver))).Id);
        Assert.Equal(LogIndex.Zero, driver.Status.Applied);
        var next = Snapshot with { Id = new SnapshotId(8) };
        driver.Receive(new InstallSnapshot(next) { From = Second, To = Self, Term = new Term(1) });
        Assert.Equal([new FetchSnapshot(next)], Drive.AllOf(driver));
    }

    [Fact]
    public void A_swap_that_leaves_the_old_store_is_a_failure_like_any_other()
    {
        var driver = Fresh();
        driver.Receive(Pointer());
        Drive.AllOf(driver);
        driver.SnapshotStaged(Snapshot.Id);
        Drive.Drain(driver);

        driver.SnapshotFailed(Snapshot.Id);

        Assert.Single(Sent<SnapshotRefused>(Drive.AllOf(driver)));
        Assert.Equal(LogPosition.Zero, driver.Status.LogStart);
    }

    [Trait("Scenario", "14")]
    [Fact]
    public void Two_pointers_within_a_moment_are_one_fetch()
    {
        var driver = Fresh();

        driver.Receive(Pointer());
        driver.Receive(new InstallSnapshot(Snapshot with { Id = new SnapshotId(8), Position = Position(9, 1) }) { From = Second, To = Self, Term = new Term(1) });
        driver.Receive(Pointer());

        Assert.Single(Drive.AllOf(driver).OfType<FetchSnapshot>());
    }

    [Fact]
    public void Answers_that_nobody_waits_for_break_an_invariant()
    {
        var driver = Fresh();

        Assert.Throws<InvariantException>(() => driver.SnapshotStaged(Snapshot.Id));
        Assert.Throws<InvariantException>(() => driver.StoreSwapped(Snapshot.Id));
        Assert.Throws<InvariantException>(() => driver.SnapshotFailed(Snapshot.Id));
        driver.Receive(Pointer());
        Drive.AllOf(driver);
        Assert.Throws<InvariantException>(() => driver.StoreSwapped(Snapshot.Id));
        Assert.Throws<InvariantException>(() => driver.SnapshotStaged(new SnapshotId(6)));
    }

    [Fact]
    public void Who_waits_for_entries_that_the_snapshot_covers_hears_that_their_fate_is_open()
    {
        var driver = Leader();
        driver.Submit(new ProposalTag(1), new byte[1]);
        driver.ChangeMembers(new MembershipTag(2), new Membership([Self, Second], [], [Third]));
        Drive.AllOf(driver);
        var newer = Snapshot with { Source = Third, Position = Position(8, 2), Membership = Three };
        driver.Receive(new InstallSnapshot(newer) { From = Third, To = Self, Term = new Term(2) });
        Drive.AllOf(driver);
        driver.SnapshotStaged(newer.Id);
        driver.StoreSwapped(newer.Id);

        var effects = Drive.AllOf(driver);

        var refused = Assert.Single(effects.OfType<RefuseProposals>());
        Assert.Equal((new ProposalTag(1), RefusalKind.LeadershipLost), (Assert.Single(refused.Tags), refused.Kind));
        Assert.Equal(
            [new AnswerMembership(new MembershipTag(2), new MembershipAnswer.OutcomeOpen())], effects.OfType<AnswerMembership>());
    }

    [Fact]
    public void A_change_of_members_that_the_snapshot_brings_is_done()
    {
        var driver = Leader();
        driver.ChangeMembers(new MembershipTag(2), Learns);
        Drive.AllOf(driver);
        var newer = Snapshot with { Source = Third, Position = Position(8, 2), Membership = Learns };
        driver.Receive(new InstallSnapshot(newer) { From = Third, To = Self, Term = new Term(2) });
        Drive.AllOf(driver);
        driver.SnapshotStaged(newer.Id);
        driver.StoreSwapped(newer.Id);

        Assert.Equal(
            [new AnswerMembership(new MembershipTag(2), new MembershipAnswer.Done())], Drive.AllOf(driver).OfType<AnswerMembership>());
    }

    private static InstallSnapshot Pointer() => new(Snapshot) { From = Second, To = Self, Term = new Term(1) };

    private static void Written(RaftDriver driver, IEnumerable<DriverEffect> effects)
    {
        foreach (var write in effects.OfType<WriteJournal>())
        {
            driver.JournalWritten(write.Token);
        }
    }
}
