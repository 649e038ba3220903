using ShardedKv.Engine.Replicas;
using ShardedKv.Engine.Tests.Network;
using ShardedKv.Raft;
using ShardedKv.Raft.Memberships;

namespace ShardedKv.Engine.Tests.Replicas;

public sealed class SharedRoundsTests
{
    private static readonly Membership Three = Membership.Of(Replicas(1, 2, 3));

    private readonly SharedRounds<string> rounds = new(firstRound: 100);

    [Fact]
    public void One_answer_confirms_the_reads_of_all_groups()
    {
        Add(Claim(1), "a");
        Add(Claim(2), "b");
        Add(Claim(1), "c");

        var (round, questions) = Begin(0);

        Assert.Equal([Check(1, 2), Check(1, 3), Check(2, 2), Check(2, 3)], questions);
        Assert.Equal(["a", "c", "b"], Answer(round, Check(1, 3), Check(2, 3)));
        Assert.Empty(Answer(round, Check(1, 2), Check(2, 2)));
    }

    [Fact]
    public void A_read_that_arrives_after_a_round_was_sent_waits_for_the_next()
    {
        Add(Claim(1), "early");
        var first = Begin(0).Round;
        Add(Claim(1), "late");
        Assert.Null(rounds.Begin(new MonotonicTime(1)));

        Assert.Equal(["early"], Answer(first, Check(1, 2)));
        var second = Begin(2).Round;
        Assert.Empty(Answer(first, Check(1, 3)));
        Assert.Equal(["late"], Answer(second, Check(1, 3)));
    }

    [Fact]
    public void A_change_of_members_needs_both_majorities_and_no_learner()
    {
        Add(Claim(1) with { Members = new Membership([.. Replicas(1, 4, 5)], Three.Voters, [.. Replicas(6)]) }, "a");

        var (round, questions) = Begin(0);

        Assert.Equal(Replicas(2, 3, 4, 5), questions.Select(question => question.Voter));
        Assert.Empty(Answer(round, Check(1, 2), Check(1, 2), Check(1, 3), Check(1, 6), Check(1, 4) with { Term = new Term(8) }));
        Assert.Equal(["a"], Answer(round, Check(1, 5)));
    }

    [Fact]
    public void A_group_without_a_majority_holds_up_no_other_and_gets_its_reads_back()
    {
        List<string> unconfirmed = [];
        Add(Claim(1), "stuck");
        var first = Begin(0).Round;
        Add(Claim(2), "other");

        Assert.Equal(["other"], Answer(Begin(SharedRounds<string>.BatchingMillisecondsMax).Round, Check(2, 2)));
        rounds.AbandonTimedOut(new MonotonicTime(SharedRounds<string>.RoundMillisecondsMax - 1), unconfirmed);
        Assert.Empty(unconfirmed);
        rounds.AbandonTimedOut(new MonotonicTime(SharedRounds<string>.RoundMillisecondsMax), unconfirmed);
        Assert.Equal(["stuck"], unconfirmed);
        Assert.Empty(Answer(first, Check(1, 2)));
    }

    [Fact]
    public void A_round_between_distant_nodes_is_not_given_up_before_its_answer_can_come()
    {
        rounds.Links = Distances.Of(300);
        Add(Claim(1), "far");
        var round = Begin(0).Round;

        rounds.AbandonTimedOut(new MonotonicTime(320), []);

        Assert.Equal(["far"], Answer(round, Check(1, 2)));
    }

    [Fact]
    public void Reads_of_two_terms_share_no_claim()
    {
        Add(Claim(1), "a");

        Assert.False(rounds.TryAdd(Claim(1) with { Term = new Term(9) }, "b", valueBytes: 0));
    }

    [Fact]
    public void The_memory_of_waiting_reads_is_limited_and_is_free_after_their_round()
    {
        const int half = SharedRounds<string>.BytesMax / 2;
        Assert.True(rounds.TryAdd(Claim(1), "a", half));
        var round = Begin(0).Round;
        Assert.False(rounds.TryAdd(Claim(2), "b", half));

        Answer(round, Check(1, 2));

        Assert.True(rounds.TryAdd(Claim(2), "b", half));
    }

    [Fact]
    public void A_read_from_a_voter_that_completes_the_majority_needs_no_round()
    {
        const int half = SharedRounds<string>.BytesMax / 2;
        Assert.True(rounds.TryAdd(Claim(1), "a", half, sender: Check(1, 2)));
        Assert.False(rounds.TryAdd(Claim(1), "b", half, sender: Check(1, 2)));

        Assert.Null(rounds.Begin(default));
        Assert.Equal(["a"], rounds.TakeReady());
        Assert.True(rounds.TryAdd(Claim(1), "b", half));
    }

    [Theory]
    [InlineData(3, 2, 6), InlineData(3, 2, 8), InlineData(3, 1, 7), InlineData(3, 4, 7), InlineData(5, 2, 7)]
    public void A_read_from_any_other_sender_waits_for_a_round(int voters, int sender, int term)
    {
        var claim = Claim(1) with { Members = Membership.Of(Replicas([.. Enumerable.Range(1, voters)])) };

        rounds.TryAdd(claim, "a", valueBytes: 0, Check(1, sender) with { Term = new Term(term) });

        Assert.Null(rounds.TakeReady());
        Assert.Equal(["a"], Answer(Begin(0).Round, Check(1, 2), Check(1, 3)));
    }

    private static IEnumerable<ReplicaId> Replicas(params int[] numbers) => numbers.Select(number => new ReplicaId(number));

    private static LeadClaim Claim(int group) => new(new GroupId(group), new ReplicaId(1), new Term(7), Three);

    private static TermCheck Check(int group, int voter) => new(new GroupId(group), new ReplicaId(voter), new Term(7));

    private void Add(LeadClaim claim, string read) => Assert.True(rounds.TryAdd(claim, read, valueBytes: 0));

    private (long Round, List<TermCheck> Questions) Begin(long now) => Assert.NotNull(rounds.Begin(new MonotonicTime(now)));

    private List<string> Answer(long round, params TermCheck[] agreed)
    {
        List<string> confirmed = [];
        rounds.Answered(round, agreed, confirmed);
        return confirmed;
    }
}
