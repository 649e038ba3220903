using System.Collections.Immutable;
using ShardedKv.Core.Life;
using ShardedKv.Engine.Drivers;
using ShardedKv.Raft;
using ShardedKv.Raft.Memberships;
using ShardedKv.Raft.Messages;

namespace ShardedKv.Engine.Tests.Drivers;

public sealed class RaftReplayTests
{
    private static readonly ReplicaId Self = new(1);
    private static readonly Membership Three = Membership.Of(new ReplicaId(1), new ReplicaId(2), new ReplicaId(3));

    [Fact]
    public void A_fresh_journal_gives_a_follower_of_term_0()
    {
        var driver = Finish(new RaftReplay(Self, Three), LogPosition.Zero);

        Assert.Equal(ReplicaRole.Follower, driver.Status.Role);
        Assert.Equal(Term.Zero, driver.Status.Term);
        Assert.Equal(LogPosition.Zero, driver.Status.LastLog);
        Assert.False(driver.TryNextEffect(out _));
    }

    [Fact]
    public void An_entry_at_an_index_that_is_there_cuts_the_log_before_it()
    {
        var replay = new RaftReplay(Self, Three);

        Add(replay, Event(2, At(1, 1), At(2, 2), At(3, 2)));
        Add(replay, Event(3, At(2, 3)));

        Assert.Equal(Position(2, 3), Finish(replay, Position(1, 1)).Status.LastLog);
    }

    [Fact]
    public void The_newest_event_alone_decides_term_and_vote()
    {
        var replay = new RaftReplay(Self, Three);
        Add(replay, new ReplicaEvent(new HardState(new Term(1), null), []));
        Add(replay, new ReplicaEvent(new HardState(new Term(1), new ReplicaId(2)), []));
        var driver = Finish(replay, LogPosition.Zero);

        Assert.False(Votes(driver, candidate: 3, term: 1));
        Assert.True(Votes(Finish(replay, LogPosition.Zero), candidate: 2, term: 1));
    }

    [Fact]
    public void Entries_after_the_stores_position_are_applied_again_and_no_others()
    {
        var replay = new RaftReplay(Self, Membership.Of(Self));
        Add(replay, Event(1, At(1, 1), At(2, 1), At(3, 1)));
        var driver = Finish(replay, Position(2, 1));

        driver.Campaign();

        Assert.Equal([3, 4], Drive.AllOf(driver).OfType<Apply>().Select(apply => apply.Entry.Index.Value));
    }

    [Theory]
    [InlineData(false, 2, 1, 2)]
    [InlineData(false, 3, 1, 1)]
    [InlineData(false, 4, 2, 1)]
    [InlineData(false, 0, 0, 1)]
    [InlineData(true, 2, 1, 1)]
    public void Only_a_learner_whose_log_has_the_recorded_position_applies_up_to_it(
        bool isVoter, long index, long term, int applied)
    {
        var replay = new RaftReplay(Self, isVoter ? Three : Membership.Of(new ReplicaId(2)).WithLearners(Self));
        Add(replay, Event(2, At(1, 1), At(2, 1), At(3, 2)));
        var driver = Finish(replay, Position(1, 1));

        driver.RestoreCommit(Position(index, term));

        var indexes = Drive.AllOf(driver).OfType<Apply>().Select(apply => (int)apply.Entry.Index.Value);
        Assert.Equal(Enumerable.Range(2, applied - 1), indexes);
        Assert.Equal(Position(applied, 1), driver.DurableCommit);
    }

    [Fact]
    public void Events_that_do_not_follow_from_each_other_are_a_damaged_journal()
    {
        Damaged(Event(1, At(2, 1)));
        Damaged(Event(1, At(1, 2)));
        Damaged(Event(2, At(1, 2), At(2, 1)));
        Damaged(Event(2), Event(1));
        Damaged(new ReplicaEvent(new HardState(new Term(1), Self), []), new ReplicaEvent(new HardState(new Term(1), new ReplicaId(2)), []));
        Damaged(new ReplicaEvent(new HardState(new Term(2), null), [At(5, 2)], new LogReset(Position(5, 2), null)));

        static void Damaged(params ReplicaEvent[] events) =>
            Assert.Throws<ReplayException>(() =>
            {
                var replay = new RaftReplay(Self, Three);
                foreach (var replicaEvent in events)
                {
                    Add(replay, replicaEvent);
                }
            });
    }

    [Fact]
    public void A_store_before_the_logs_start_cannot_be_caught_up_and_does_not_start()
    {
        var replay = new RaftReplay(Self, Three);
        Add(replay, new ReplicaEvent(new HardState(new Term(2), null), [], new LogReset(Position(5, 2), null)));

        Assert.Throws<ReplayException>(() => Finish(replay, Position(4, 2)));
    }

    [Theory]
    [InlineData(3, 1), InlineData(2, 2), InlineData(9, 1)]
    public void A_journal_that_lacks_the_stores_position_is_reset_to_it_and_takes_no_part_until_that_is_durable(
        long index, long term)
    {
        var replay = new RaftReplay(Self, Three);
        Add(replay, Event(1, At(1, 1), At(2, 1)));
        var applied = Position(index, term);
        var driver = Finish(replay, applied);

        driver.Campaign();
        driver.Receive(new RequestVote(Position(99, 99)) { From = new ReplicaId(2), To = Self, Term = new Term(99) });
        driver.Submit(new ProposalTag(1), new byte[1]);
        driver.Read(new ReadTag(1), ReadMode.Linearizable, default);

        var effects = Drive.Drain(driver);
        var write = Assert.IsType<WriteJournal>(effects[0]);
        Assert.Equal(new LogReset(applied, Three), write.Event.Start);
        Assert.Empty(write.Event.Entries);
        Assert.IsType<RefuseProposals>(effects[1]);
        Assert.IsType<RefuseReads>(effects[2]);
        Assert.Equal(3, effects.Count);

        driver.JournalWritten(write.Token);
        Assert.Equal([new DeleteJournal(new JournalSequence(1))], Drive.Drain(driver));
        Assert.Equal(applied, driver.Status.LastLog);
        Assert.Equal(applied, driver.Status.LogStart);
        Assert.Equal(Math.Max(1, term), driver.Status.Term.Value);
        Assert.True(Votes(driver, candidate: 2, term: 99));

        // A crash after that finds the reset, and needs no other.
        replay = new RaftReplay(Self, Three);
        Add(replay, Event(1, At(1, 1), At(2, 1)));
        Add(replay, write.Event);
        Assert.Equal([new DeleteJournal(new JournalSequence(1))], Drive.Drain(Finish(replay, applied)));
    }

    [Fact]
    public void In_the_term_of_a_reset_beyond_the_journals_term_no_vote_is_given()
    {
        var driver = Finish(new RaftReplay(Self, Three), Position(7, 3));
        driver.JournalWritten(Assert.IsType<WriteJournal>(Assert.Single(Drive.Drain(driver))).Token);

        Assert.False(Votes(driver, candidate: 2, term: 3));
        Assert.True(Votes(driver, candidate: 2, term: 4));
    }

    private static void Add(RaftReplay replay, ReplicaEvent replicaEvent) =>
        replay.Add(replay.Newest.Next(), replicaEvent);

    private static Entry At(long index, long term) => new(new LogIndex(index), new Term(term), EntryKind.Noop, default);

    private static LogPosition Position(long index, long term) => new(new LogIndex(index), new Term(term));

    private static ReplicaEvent Event(long term, params ImmutableArray<Entry> entries) =>
        new(new HardState(new Term(term), null), entries);

    private static RaftDriver Finish(RaftReplay replay, LogPosition applied) =>
        replay.Finish(new StoreState(applied, null), new ReplicaOptions { Self = Self }, seed: 1);

    private static bool Votes(RaftDriver driver, long candidate, long term)
    {
        driver.Receive(
            new RequestVote(Position(99, term)) { From = new ReplicaId(candidate), To = Self, Term = new Term(term) });
        return Drive.AllOf(driver).OfType<Send>().Select(send => send.Message).OfType<VoteReply>().Single().Granted;
    }
}
