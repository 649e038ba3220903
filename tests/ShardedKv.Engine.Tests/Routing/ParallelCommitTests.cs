using ShardedKv.Core.Keys;
using ShardedKv.Core.Meta;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Transactions;
using static ShardedKv.Engine.Tests.Routing.BankBench;

namespace ShardedKv.Engine.Tests.Routing;

/// <summary>Transactions between distant nodes, which all of their shards commit at once.</summary>
public sealed class ParallelCommitTests
{
    private const int RoundTrip = 10;

    private static readonly Key[] Keys = KeysInLockOrder(3);
    private static readonly Transaction Order = Counting(Keys) with { Id = RequestId.FromText("order 17") };

    /// <summary>Its comparison fails the first time, and would hold the second time.</summary>
    private static readonly Transaction Guarded =
        new([new Compare(Keys[1], new IfPresent())], [], Order.Then) { Id = Order.Id };

    private BankBench _bench = Warm(new BankBench(regions: 2));

    [Theory]
    [InlineData(2, RoundTrip, 2), InlineData(ParallelCommit.PartsMax, RoundTrip, 2), InlineData(2, 1, 3)]
    public void Distant_nodes_save_a_round(int shards, int roundTrip, int expected)
    {
        _bench = Warm(new BankBench(regions: 2), roundTrip);

        _bench.Ask("client", Counting(KeysInLockOrder(shards)) with { Id = Order.Id });
        var rounds = 0;
        for (; _bench.AnswerTo("client") is null && rounds < 10; rounds++)
        {
            var sent = _bench.UnderWay.ToHashSet(ReferenceEqualityComparer.Instance);
            _bench.IsDelayed = request => !sent.Contains(request);
            _bench.Settle();
        }

        Assert.Equal((expected, 0), (rounds, _bench.LockedKeys));
        _bench.IsDelayed = _ => false;
        _bench.SettleConfirmations();
        Assert.Null(_bench.Group.Machine.FirstUnfinished);
    }

    [Fact]
    public void Results_revisions_and_tokens_are_those_of_three_rounds()
    {
        var near = Warm(new BankBench(regions: 2), roundTrip: 1);
        var text = new Transaction([], [new Get(Keys[0]), new Put(Keys[2], "text"u8.ToArray())], []);
        var refused = Order with { Id = RequestId.FromText("refused") };
        foreach (var transaction in (Transaction[])[Guarded, Guarded, Order, Counting(Keys), text, refused, refused])
        {
            var (expected, reply) = (near.Do(transaction), _bench.Do(transaction));

            Assert.Equal(expected, reply);
            Assert.Equal((expected as TransactionDone)?.Seen, (reply as TransactionDone)?.Seen);
        }
    }

    [Theory, InlineData(0), InlineData(1), InlineData(2)]
    public void One_commit_is_enough_for_the_others_to_follow_and_for_a_retry_to_get_the_results(int arrives)
    {
        Abandon(Guarded, Keys[arrives]);

        _bench.Run(milliseconds: 5_000, step: 100);

        AssertCounts("1");
        var retry = Assert.IsType<TransactionDone>(_bench.Do(Guarded));
        Assert.Equal(Keys[1], retry.Conflict);
        Assert.Equal(["1", "1", "1"], Texts(retry));
        AssertCounts("1");
    }

    [Fact]
    public void Without_any_commit_the_parts_are_dropped_and_the_id_stays_unused()
    {
        Abandon(Order, arrives: null);

        _bench.Run(milliseconds: 3_000, step: 100);

        AssertCounts("");
        Assert.Equal(["1", "1", "1"], Texts(_bench.Do(Order)));
    }

    [Fact]
    public void A_shard_that_has_promised_an_abort_refuses_the_commit_and_another_attempt_follows()
    {
        // Only the first shard gets as far as dropping its part.
        _bench.IsDelayed = request =>
            request is TransactionStep { Kind: StepKind.Resolve } step && (step.IsParallel || step.Key != Keys[0]);
        _bench.Ask("slow", Order);
        _bench.Run(milliseconds: 2_500, step: 100);
        Assert.Equal(2, _bench.LockedKeys);

        _bench.IsDelayed = request => !IsCommit(request);
        _bench.Settle();
        _bench.IsDelayed = _ => false;
        _bench.Run(milliseconds: 500);

        Assert.Equal(["1", "1", "1"], Texts(_bench.AnswerTo("slow")!));
        AssertCounts("1");
    }

    [Fact]
    public void Shards_that_have_promised_an_abort_follow_one_that_had_committed_before()
    {
        _bench.IsDelayed = request => request is TransactionStep { Kind: StepKind.Resolve } && request.Key != Keys[0];
        _bench.Ask("slow", Counting(Keys));
        _bench.Run(milliseconds: 2_500, step: 100);

        // Recovery sends its steps under ids, and this transaction has none.
        _bench.IsDelayed = request => request is TransactionStep { Id: not null };
        _bench.Settle();

        Assert.Equal(["1", "1", "1"], Texts(_bench.AnswerTo("slow")!));
        AssertCounts("1");
    }

    [Fact]
    public void An_aborted_attempt_does_not_take_the_answer_to_its_retry_for_its_own()
    {
        _bench.IsDelayed = IsCommit;
        _bench.Ask("slow", Order, region: 1);
        _bench.Run(milliseconds: 2_500, step: 100);
        var aborted = _bench.UnderWay.OfType<TransactionStep>().First(IsCommit).Transaction;
        _bench.IsDelayed = request => IsCommit(request) && ((TransactionStep)request).Transaction == aborted;
        var retry = Assert.IsType<TransactionDone>(_bench.Do(Order));

        _bench.IsDelayed = _ => false;
        _bench.Run(milliseconds: 500);

        Assert.Equal(retry, _bench.AnswerTo("slow"));
        AssertCounts("1");
    }

    [Fact]
    public void A_late_copy_of_a_numbered_transaction_is_not_applied_after_its_id_is_forgotten()
    {
        var client = new Guid(7, 0, 0, new byte[8]);
        var numbered = Counting(Keys[2], Keys[1], Keys[0]) with { Id = Order.Id, Number = new(client, 1, 0) };
        _bench.Do(numbered);
        _bench.Do(new Increment(Keys[2], 0) { Id = RequestId.FromText("next"), Number = new(client, 2, 1) });

        Assert.Equal(RejectReason.SessionWindow, Assert.IsType<Rejected>(_bench.Do(numbered)).Reason);
        AssertCounts("1");
    }

    [Fact]
    public void Another_transaction_cannot_take_a_reserved_id()
    {
        var first = Counting(Keys[1], Keys[0]) with { Id = Order.Id };
        Abandon(first, Keys[0]);

        _bench.Ask("other", Counting(Keys[1], Keys[2]) with { Id = Order.Id });
        _bench.Run(milliseconds: 5_000, step: 100);

        Assert.Equal(0, _bench.LockedKeys);
        Assert.Equal(["1", "1"], Texts(_bench.Do(first)));
        Assert.IsType<NotFound>(_bench.Do(new Get(Keys[2])));
    }

    [Fact]
    public void A_shard_that_runs_out_of_room_for_ids_finishes_what_it_has_prepared_and_begins_no_more()
    {
        _bench = Warm(new BankBench(
            regions: 2, limits: new StoreLimits { SessionsMax = 8 }, level: FeatureLevels.AnswersOnDisk - 1));
        Abandon(Order, Keys[0]);
        var shards = Groups.GroupUnderTest.Configuration(1, 8);
        var filling = Enumerable.Range(0, 1_000).Select(number => Key.FromText($"filler{number}"))
            .Where(key => shards.Find(key.RoutingKey) == shards.Find(Keys[2].RoutingKey))
            .Take(9)
            .Select(key => _bench.Do(new Increment(key) { Id = Order.Id }))
            .ToList();
        Assert.IsType<Busy>(filling[^1]);

        _bench.Run(milliseconds: 3_000, step: 100);

        Assert.Equal(["1", "1", "1"], Texts(_bench.Do(Order)));
        Assert.IsType<Busy>(_bench.Do(Order with { Id = RequestId.FromText("another") }));
        AssertCounts("1");
    }

    [Fact]
    public void A_transaction_whose_commits_time_out_frees_its_keys_at_once()
    {
        _bench.IsLost = IsCommit;

        _bench.Ask("late", Counting(Keys), deadline: TimeSpan.FromMilliseconds(50));
        _bench.Run(milliseconds: 60);

        Assert.IsType<OutcomeUnknown>(_bench.AnswerTo("late"));
        AssertCounts("");
    }

    [Fact]
    public void The_stored_forms_of_its_feature_level_are_read()
    {
        var (one, two, three) = (new string('1', 32), new string('2', 32), new string('3', 32));
        var step = TransactionCodec.Read(Convert.FromHexString($"08031210{one}380160016a10{two}7210{three}"))!;
        var decided = TransactionRows.ReadDecided(Convert.FromHexString("0801100518022201612a016232030a0163"));

        Assert.Equal((StepKind.Resolve, Decision.Then, true), (step.Kind, step.Decision, step.IsParallel));
        Assert.Equal(new ReservedId(new RequestId(Guid.Parse(two)), Guid.Parse(three)), step.Reserved);
        Assert.Equal(Key.FromText("c"), new StepResult(decided.Decision) { FoundBytes = decided.Found }.Found.Conflict);
    }

    private static Transaction Counting(params Key[] keys) => new([], [.. keys.Select(key => new Increment(key))], []);

    private static bool IsCommit(KvRequest request) =>
        request is TransactionStep { Kind: StepKind.Resolve, IsParallel: true };

    /// <summary>Opens the first region's session with each shard.</summary>
    private static BankBench Warm(BankBench bench, int roundTrip = RoundTrip)
    {
        bench.Measure(roundTrip);
        bench.Do(new Transaction([], [.. KeysInLockOrder(8).Select(key => new Get(key))], []));
        bench.Settle();
        return bench;
    }

    /// <summary>The transaction's node fails when at most one of its commits has arrived.</summary>
    private void Abandon(Transaction transaction, Key? arrives)
    {
        _bench.IsLost = request => IsCommit(request) && request.Key != arrives;
        _bench.Ask("gone", transaction, region: 1);
        _bench.Settle();
        _bench.Kill(1);
        _bench.IsLost = _ => false;
        Assert.NotEqual(0, _bench.LockedKeys);
    }

    private void AssertCounts(string count)
    {
        _bench.Settle();
        Assert.Equal(0, _bench.LockedKeys);
        Assert.Equal([count, count, count], Texts(_bench.Do(new GetMany([.. Keys]))));
    }
}
