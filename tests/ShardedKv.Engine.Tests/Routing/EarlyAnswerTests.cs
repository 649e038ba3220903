using ShardedKv.Core.Keys;
using ShardedKv.Core.Meta;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Transactions;
using static ShardedKv.Engine.Tests.Routing.BankBench;

namespace ShardedKv.Engine.Tests.Routing;

/// <summary>Transactions that are answered while their participants have not yet applied their parts.</summary>
public sealed class EarlyAnswerTests
{
    private static readonly Key[] Keys = KeysInLockOrder(3);

    private static readonly Transaction Counting =
        new([], [new Increment(Keys[0]), new Increment(Keys[2])], []) { OutcomeOnly = true };

    private BankBench _bench = new(regions: 2);

    public static TheoryData<string> Followers => ["get", "many", "scan", "count", "write", "range", "watch", "all"];

    [Theory, InlineData(1), InlineData(150)]
    public void The_answer_comes_with_the_decision_and_nothing_is_left_afterwards(int roundTrip)
    {
        _bench.Measure(roundTrip);

        Assert.Equal(new TransactionDone(null, []), AnswerBeforeResolves(Counting));
        Assert.Equal(1, _bench.LockedKeys);
        _bench.IsDelayed = _ => false;
        _bench.SettleConfirmations();

        Assert.Null(_bench.Group.Machine.FirstUnfinished);
        Assert.Equal(["1", "", "1"], Texts(_bench.Do(new GetMany([.. Keys]))));
    }

    [Fact]
    public void A_sender_that_wants_the_replies_waits_only_for_parts_that_have_any()
    {
        var onlyCompares = new Transaction([new Compare(Keys[0], new IfAbsent())], [new Increment(Keys[2])], []);
        var alsoWrites = new Transaction(
            [new Compare(Keys[1], new IfAbsent())], [new Increment(Keys[0]), new Increment(Keys[2])], []);

        Assert.Equal(["1"], Texts(AnswerBeforeResolves(onlyCompares)!));
        _bench.IsDelayed = _ => false;
        _bench.Settle();
        Assert.Null(AnswerBeforeResolves(alsoWrites));
    }

    [Fact]
    public void Nodes_of_the_last_release_do_not_wait_for_every_lock_so_the_answer_does()
    {
        _bench = new(level: FeatureLevels.Lookups - 1);

        Assert.Null(AnswerBeforeResolves(Counting));
        _bench.IsDelayed = _ => false;
        _bench.Settle();
        Assert.Equal(new TransactionDone(null, []), _bench.AnswerTo("early"));
    }

    [Theory, MemberData(nameof(Followers))]
    public void A_later_request_waits_for_the_part(string kind)
    {
        KvRequest request = kind switch
        {
            "get" => new Get(Keys[0]),
            "many" => new GetMany([Keys[0], Keys[1]]),
            "scan" => new Scan(KeyRange.Only(Keys[0])),
            "count" => new Scan(KeyRange.All) { Content = ScanContent.Count },
            "write" => new Increment(Keys[0]),
            "range" => new DeleteRange(KeyRange.Only(Keys[0])),
            "watch" => new Watch(KeyRange.Only(Keys[0])),
            _ => new Watch(KeyRange.All),
        };
        AnswerBeforeResolves(Counting);

        _bench.Ask("later", request, region: 1);
        _bench.Run(milliseconds: 50);
        Assert.Null(_bench.AnswerTo("later"));
        _bench.IsDelayed = _ => false;
        _bench.Run(milliseconds: 500);

        Assert.False(_bench.AnswerTo("later") is null or NotFound or { MaySendAgain: true });
    }

    [Fact]
    public void Of_two_transactions_that_write_what_the_other_compares_only_one_holds()
    {
        var (first, second) = (Guarded(Keys[0], Keys[2]), Guarded(Keys[2], Keys[0]));
        _bench.IsDelayed = request => request is TransactionStep { Kind: StepKind.Commit, Then: [_] };
        _bench.Ask("first", first);
        _bench.Settle();
        _bench.Ask("second", second, region: 1);
        _bench.Settle();

        _bench.IsDelayed = _ => false;
        _bench.Run(milliseconds: 200);

        Assert.Equal(["", "", "1"], Texts(_bench.Do(new GetMany([.. Keys]))));

        static Transaction Guarded(Key absent, Key written) =>
            new([new Compare(absent, new IfAbsent())], [new Increment(written)], []) { OutcomeOnly = true };
    }

    [Fact]
    public void The_shards_finish_an_answered_transaction_whose_node_is_gone()
    {
        AnswerBeforeResolves(Counting);
        _bench.Kill(0);
        var sent = _bench.UnderWay.ToHashSet(ReferenceEqualityComparer.Instance);
        _bench.IsDelayed = sent.Contains;

        Assert.Equal(["1", "", "1"], Texts(_bench.Do(new GetMany([.. Keys]))));
    }

    [Fact]
    public void A_retry_is_applied_once_and_can_ask_for_the_replies()
    {
        var identified = Counting with { Id = RequestId.FromText("once") };
        AnswerBeforeResolves(identified);

        _bench.Ask("retry", identified with { OutcomeOnly = false }, region: 1);
        _bench.Run(milliseconds: 50);
        _bench.IsDelayed = _ => false;
        _bench.Run(milliseconds: 500);

        Assert.Equal(["1", "1"], Texts(_bench.AnswerTo("retry")!));
        Assert.Equal(["1", "", "1"], Texts(_bench.Do(new GetMany([.. Keys]))));
    }

    [Fact]
    public void A_part_is_applied_although_its_client_has_finished_with_the_number()
    {
        var client = Guid.NewGuid();
        AnswerBeforeResolves(Counting with { Id = RequestId.FromText("1"), Number = new(client, 1, 0) });
        var neighbor = NeighborOf(Keys[0]);
        _bench.Do(new Increment(neighbor) { Id = RequestId.FromText("2"), Number = new(client, 2, 1) });

        _bench.IsDelayed = _ => false;
        _bench.Settle();

        Assert.Equal(0, _bench.LockedKeys);
    }

    private KvReply? AnswerBeforeResolves(Transaction transaction)
    {
        _bench.IsDelayed = request => request is TransactionStep { Kind: StepKind.Resolve };
        _bench.Ask("early", transaction);
        _bench.Settle();
        return _bench.AnswerTo("early");
    }
}
