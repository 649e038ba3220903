using ShardedKv.Core.Requests;
using ShardedKv.Engine.Drivers;
using ShardedKv.Raft;
using ShardedKv.Raft.Messages;
using static ShardedKv.Engine.Tests.Drivers.DriverUnderTest;

namespace ShardedKv.Engine.Tests.Drivers;

/// <summary>Transfers of leadership, and their one answer.</summary>
public sealed class TransferTests
{
    private static readonly TransferTag Tag = new(5);

    [Fact]
    public void It_is_done_when_the_target_is_heard_to_lead()
    {
        var driver = Leader();
        driver.TransferLeadership(Tag, Second);
        Assert.Equal(Second, Assert.Single(Sent<TimeoutNow>(Drive.AllOf(driver))).To);

        driver.Receive(
            new RequestVote(Position(1, 1)) { From = Second, To = Self, Term = new Term(2), Transfer = true });
        Assert.Empty(Drive.AllOf(driver).OfType<AnswerTransfer>());
        driver.Receive(Append(2, Position(1, 1), 1, Noop(2, 2)));

        Assert.Equal(
            [new AnswerTransfer(Tag, new TransferAnswer.Done())], Drive.AllOf(driver).OfType<AnswerTransfer>());
    }

    [Fact]
    public void Another_who_leads_in_the_end_is_no_success()
    {
        var driver = Leader();
        driver.TransferLeadership(Tag, Third);
        Drive.AllOf(driver);

        driver.Receive(Append(2, Position(1, 1), 1, Noop(2, 2)));

        Assert.Equal(
            [new AnswerTransfer(Tag, new TransferAnswer.GivenUp())], Drive.AllOf(driver).OfType<AnswerTransfer>());
    }

    [Fact]
    public void An_order_that_is_lost_is_given_up_after_the_longest_election_timeout_and_proposals_go_on()
    {
        var driver = Leader();
        driver.TransferLeadership(Tag, Second);
        Drive.AllOf(driver);
        driver.Submit(new ProposalTag(1), new byte[1]);
        Assert.Empty(Drive.AllOf(driver).OfType<WriteJournal>());

        for (var tick = 1; tick <= 9; tick++)
        {
            Assert.Empty(Tick(driver, tick).OfType<AnswerTransfer>());
            Acknowledge(driver, Second, 1);
        }

        var effects = Tick(driver, 10);
        Assert.Equal([new AnswerTransfer(Tag, new TransferAnswer.GivenUp())], effects.OfType<AnswerTransfer>());
        Assert.Single(effects.OfType<WriteJournal>());
    }

    [Fact]
    public void When_nobody_is_heard_to_lead_it_is_given_up_after_two_of_the_longest_election_timeouts()
    {
        var driver = Leader();
        driver.TransferLeadership(Tag, Second);
        Drive.AllOf(driver);
        driver.Receive(
            new RequestVote(Position(1, 1)) { From = Second, To = Self, Term = new Term(2), Transfer = true });

        var answered = Enumerable.Range(1, 30).Where(tick => Tick(driver, tick).OfType<AnswerTransfer>().Any());

        Assert.Equal([20], answered);
    }

    [Fact]
    public void What_cannot_be_done_is_refused_with_the_reason()
    {
        var driver = Leader();

        driver.TransferLeadership(new TransferTag(1), Self);
        driver.TransferLeadership(new TransferTag(2), Second);
        driver.TransferLeadership(new TransferTag(3), Third);
        var follower = Fresh();
        follower.TransferLeadership(new TransferTag(4), Second);

        Assert.Equal(
            [(1L, "Impossible"), (3, "Busy"), (4, "NotLeader")],
            Drive.Drain(driver).Concat(Drive.Drain(follower)).OfType<AnswerTransfer>()
                .Select(answer => (answer.Tag.Value, Assert.IsType<TransferAnswer.Refused>(answer.Answer).Why.GetType().Name)));
    }

    [Fact]
    public void The_end_of_the_life_gives_it_up()
    {
        var driver = Leader();
        driver.TransferLeadership(Tag, Second);
        Drive.AllOf(driver);

        driver.StoreFailed("disk");

        Assert.Equal([new AnswerTransfer(Tag, new TransferAnswer.GivenUp()), new Stop("disk")], Drive.Drain(driver));
    }

    private static List<DriverEffect> Tick(RaftDriver driver, int tick)
    {
        driver.Tick(new MonotonicTime(tick * 100), new LogTime(1));
        return Drive.AllOf(driver);
    }
}
