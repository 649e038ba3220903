using ShardedKv.Core.Life;
using ShardedKv.Engine.Drivers;
using ShardedKv.Raft;
using ShardedKv.Raft.Memberships;
using static ShardedKv.Engine.Tests.Drivers.DriverUnderTest;

namespace ShardedKv.Engine.Tests.Drivers;

/// <summary>Changes of members, and their one answer.</summary>
public sealed class MembershipChangeTests
{
    private static readonly MembershipTag Tag = new(5);
    private static readonly Membership TwoVote = new([Self, Second], [], [Third]);
    private static readonly Membership WithFourth = Three.WithLearners(new ReplicaId(4));

    [Fact]
    public void A_change_of_voters_is_done_when_the_joint_configuration_is_left_and_that_is_committed()
    {
        var driver = Leader();

        driver.ChangeMembers(Tag, TwoVote);
        Drive.AllOf(driver);
        Acknowledge(driver, Second, 2);
        Acknowledge(driver, Third, 2);
        Assert.Empty(Drive.AllOf(driver).OfType<AnswerMembership>());
        Assert.Equal(TwoVote, driver.Status.Membership);
        Acknowledge(driver, Second, 3);

        Assert.Equal(
            [new AnswerMembership(Tag, new MembershipAnswer.Done())], Drive.AllOf(driver).OfType<AnswerMembership>());
    }

    [Fact]
    public void A_change_of_learners_is_done_when_its_one_entry_is_committed()
    {
        var driver = Leader();

        driver.ChangeMembers(Tag, WithFourth);
        Assert.Empty(Drive.AllOf(driver).OfType<AnswerMembership>());
        Acknowledge(driver, Second, 2);

        Assert.Equal(
            [new AnswerMembership(Tag, new MembershipAnswer.Done())], Drive.AllOf(driver).OfType<AnswerMembership>());
    }

    [Fact]
    public void What_cannot_be_done_now_or_ever_is_refused_with_the_reason()
    {
        var driver = Leader();

        driver.ChangeMembers(new MembershipTag(1), Three);
        driver.ChangeMembers(new MembershipTag(2), Membership.Of(Self, Second, new ReplicaId(4)));
        driver.ChangeMembers(new MembershipTag(3), WithFourth);
        driver.ChangeMembers(new MembershipTag(4), TwoVote);

        Assert.Equal(
            [(1L, "Impossible"), (2, "NotCaughtUp"), (4, "Busy")],
            Drive.Drain(driver).OfType<AnswerMembership>().Select(answer => (answer.Tag.Value, Refusal(answer))));
    }

    [Fact]
    public void Who_does_not_lead_refuses_with_a_hint()
    {
        var driver = Fresh();
        driver.Receive(Append(1, LogPosition.Zero, 0));
        Drive.AllOf(driver);

        driver.ChangeMembers(Tag, TwoVote);

        Assert.Equal(
            [new AnswerMembership(Tag, new MembershipAnswer.Refused(new MembershipResult.NotLeader(Second)))], Drive.Drain(driver));
    }

    [Fact]
    public void One_that_is_overwritten_leaves_its_outcome_open()
    {
        var driver = Leader();
        driver.ChangeMembers(Tag, WithFourth);
        Drive.AllOf(driver);

        driver.Receive(Append(2, Position(1, 1), 1, Noop(2, 2)));

        Assert.Equal([new AnswerMembership(Tag, new MembershipAnswer.OutcomeOpen())], Drive.AllOf(driver).OfType<AnswerMembership>());
        Assert.Equal(Three, driver.Status.Membership);
    }

    [Fact]
    public void One_that_another_leader_brings_to_its_end_is_done()
    {
        var driver = Leader();
        driver.ChangeMembers(Tag, TwoVote);
        Drive.AllOf(driver);

        driver.Receive(Append(2, Position(2, 1), 2, Noop(3, 2)));
        Assert.Empty(Drive.AllOf(driver).OfType<AnswerMembership>());
        driver.Receive(Append(2, Position(3, 2), 4, Change(4, 2, TwoVote)));

        Assert.Equal(
            [new AnswerMembership(Tag, new MembershipAnswer.Done())], Drive.AllOf(driver).OfType<AnswerMembership>());
    }

    [Fact]
    public void The_end_of_the_life_leaves_its_outcome_open()
    {
        var driver = Leader();
        driver.ChangeMembers(Tag, WithFourth);
        Drive.AllOf(driver);

        driver.JournalFailed("disk");

        var effects = Drive.Drain(driver);
        Assert.Equal(
            [new AnswerMembership(Tag, new MembershipAnswer.OutcomeOpen())], effects.OfType<AnswerMembership>());
        Assert.IsType<Stop>(effects[^1]);
    }

    [Fact]
    public void The_members_in_force_survive_a_crash_before_and_after_the_change_is_committed()
    {
        var replica = new DurableReplica();
        replica.Driver.Receive(Append(1, LogPosition.Zero, 1, Normal(1, 1), Change(2, 1, TwoVote)));
        replica.Run();

        replica.Crash();
        Assert.Equal((TwoVote, new LogIndex(1)), (replica.Driver.Status.Membership, replica.Driver.Status.Applied));
        Assert.Null(replica.Store.Membership);
        replica.Driver.Receive(Append(1, Position(2, 1), 2));
        replica.Run();

        replica.Crash();
        Assert.Equal((TwoVote, new LogIndex(2)), (replica.Driver.Status.Membership, replica.Driver.Status.Applied));
        Assert.Equal(TwoVote, replica.Store.Membership);
    }

    [Fact]
    public void A_store_that_disagrees_with_the_log_about_the_members_does_not_start()
    {
        var replay = new RaftReplay(Self, Three);
        replay.Add(Numbered(1), new ReplicaEvent(new HardState(new Term(1), null), [Change(1, 1, TwoVote)]));

        Assert.Throws<ReplayException>(
            () =>
                replay.Finish(new StoreState(Position(1, 1), WithFourth), new ReplicaOptions { Self = Self }, seed: 1));
    }

    private static string Refusal(AnswerMembership answer) =>
        Assert.IsType<MembershipAnswer.Refused>(answer.Answer).Why.GetType().Name;
}
