using ShardedKv.Core.Keys;
using ShardedKv.Core.Meta;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Routing;
using ShardedKv.Engine.Transactions;
using static ShardedKv.Engine.Tests.Routing.BankBench;

namespace ShardedKv.Engine.Tests.Routing;

/// <summary>The bench delivers messages in a random order, so nothing here is in order by chance.</summary>
public sealed class SenderOrderTests
{
    private static readonly Key[] Keys = KeysInLockOrder(2);
    private static readonly Key Counter = Keys[0];
    private static readonly TimeSpan Long = TimeSpan.FromMinutes(10);

    private BankBench _bench = new();

    [Theory]
    [InlineData(1), InlineData(2), InlineData(3)]
    public void Writes_and_reads_take_effect_in_order_although_messages_are_reordered_and_lost(int seed)
    {
        var random = new Random(seed);
        _bench = new BankBench(seed) { IsLost = _ => random.Next(20) == 0 };
        for (var number = 1; number <= 100; number++)
        {
            var id = number % 15 == 0 ? RequestId.FromText($"{number}") : (RequestId?)null;
            _bench.Tell($"write {number}", new Increment(Counter) { Id = id }, deadline: Long);
            if (number % 25 == 0)
            {
                _bench.Tell($"read {number}", new Get(Counter), deadline: Long);
            }
        }

        _bench.Run(milliseconds: 60_000, step: 50);

        Assert.All(Enumerable.Range(1, 100), number => Assert.Equal(number, SumOf($"write {number}")));
        Assert.All([25, 50, 75, 100], number => Assert.Equal($"{number}", ValueOf($"read {number}")));
    }

    [Fact]
    public void Writes_of_one_key_are_sent_together()
    {
        _bench.Do(new Increment(Counter));

        TellIncrements(1_000);

        Assert.Equal(SenderOrder<string>.WritesAheadMax, _bench.UnderWay.Count());
    }

    [Fact]
    public void Other_keys_other_senders_and_locks_of_the_same_name_do_not_wait()
    {
        _bench.Tell("first", new Increment(Counter));
        _bench.Tell("waits", new Get(Counter));
        _bench.Tell("key", new Get(Keys[1]));
        _bench.Tell("sender", new Get(Counter), sender: "another");
        _bench.Tell("lock", new GetLock(Counter));

        Assert.Equal(
            [new Increment(Counter), new Get(Keys[1]), new Get(Counter), new GetLock(Counter)], _bench.UnderWay);
    }

    [Fact]
    public void A_write_that_ends_unapplied_neither_blocks_the_next_nor_lets_it_overtake_the_first()
    {
        _bench.Do(new Put(Counter, "0"u8.ToArray()));
        _bench.IsDelayed = request => request is Increment { By: 1 };
        _bench.Tell("first", new Increment(Counter, 1));
        _bench.Tell("short", new Increment(Counter, 10), deadline: TimeSpan.FromMilliseconds(100));
        _bench.Tell("last", new Increment(Counter, 100));
        _bench.Run(milliseconds: 500);
        Assert.IsType<Unavailable>(_bench.AnswerTo("short"));
        Assert.Null(_bench.AnswerTo("last"));

        _bench.IsDelayed = _ => false;
        _bench.Run(milliseconds: 500);

        Assert.Equal((1, 101), (SumOf("first"), SumOf("last")));
    }

    [Fact]
    public void Writes_stay_in_order_while_a_transaction_has_locked_their_key()
    {
        _bench.IsDelayed = request => request is TransactionStep { Kind: StepKind.Commit };
        _bench.Ask("other", new Transaction([], [new Increment(Keys[0], 0), new Increment(Keys[1])], []));
        _bench.Settle();
        TellIncrements(20);
        _bench.Run(milliseconds: 100);
        Assert.Null(_bench.AnswerTo("1"));

        _bench.IsDelayed = _ => false;
        _bench.Run(milliseconds: 3_000);

        Assert.All(Enumerable.Range(1, 20), number => Assert.Equal(number, SumOf($"{number}")));
    }

    [Fact]
    public void A_write_waits_for_its_predecessor_if_the_region_has_begun_a_new_session_between_them()
    {
        _bench.Do(new Put(Counter, "0"u8.ToArray()));
        _bench.Pass((30 * 60_000) - 10);
        _bench.IsDelayed = request => request is Increment { By: 1 };
        _bench.Tell("first", new Increment(Counter, 1));
        _bench.Pass(20);
        _bench.Tell("second", new Increment(Counter, 10));
        _bench.Run(milliseconds: 200);

        _bench.IsDelayed = _ => false;
        _bench.Run(milliseconds: 500);

        Assert.Equal((1, 11), (SumOf("first"), SumOf("second")));
    }

    [Fact]
    public void A_request_whose_deadline_passes_while_it_waits_is_not_sent()
    {
        _bench.IsDelayed = _ => true;
        _bench.Tell("first", new Get(Counter));
        _bench.Tell("short", new Increment(Counter), deadline: TimeSpan.FromMilliseconds(50));
        _bench.Tell("last", new Increment(Counter));
        _bench.Run(milliseconds: 60);
        Assert.Contains("an earlier request", Assert.IsType<Unavailable>(_bench.AnswerTo("short")).Reason);

        _bench.IsDelayed = _ => false;
        _bench.Run(milliseconds: 100);

        Assert.IsType<NotFound>(_bench.AnswerTo("first"));
        Assert.Equal(1, SumOf("last"));
    }

    [Fact]
    public void A_queued_request_is_answered_by_its_deadline_although_the_queue_moves()
    {
        // Writes with IDs are sent one at a time.
        for (var number = 1; number <= 100; number++)
        {
            _bench.Tell($"{number}", new Increment(Counter) { Id = RequestId.FromText($"{number}") });
        }

        for (var second = 0; second < 6; second++)
        {
            _bench.Pass(900);
            _bench.Step();
        }

        Assert.Equal(2, SumOf("2"));
        Assert.IsType<Unavailable>(_bench.AnswerTo("100"));
    }

    [Fact]
    public void Equal_reads_share_an_answer_unless_they_arrive_after_it_was_asked_for()
    {
        _bench.Tell("first", new Get(Counter));
        _bench.Tell("second", new Get(Counter));
        _bench.Tell("third", new Get(Counter));

        _bench.Step();
        Assert.Null(_bench.AnswerTo("second"));
        _bench.Tell("late", new Get(Counter));
        _bench.Step();

        Assert.IsType<NotFound>(_bench.AnswerTo("third"));
        Assert.Null(_bench.AnswerTo("late"));
    }

    [Theory, InlineData(1), InlineData(2), InlineData(3)]
    public void Ranges_and_transactions_keep_their_place_among_the_requests_for_their_keys(int seed)
    {
        _bench = new BankBench(seed);
        var accounts = KeyRange.Prefix("account");
        _bench.Tell("put", new Put(Keys[0], "5"u8.ToArray()));
        _bench.Tell("both", new Transaction([], [new Increment(Keys[0]), new Increment(Keys[1])], []));
        _bench.Tell("scan", new Scan(accounts));
        _bench.Tell("delete", new DeleteRange(accounts));
        _bench.Tell("again", new Increment(Keys[1]));
        _bench.Tell("outside", new Get(Key.FromText("other")));
        Assert.Equal(2, _bench.UnderWay.Count());

        _bench.Run(milliseconds: 1_000);

        Assert.Equal(["6", "1"], Texts(_bench.AnswerTo("both")!));
        Assert.Equal(2, Assert.IsType<Scanned>(_bench.AnswerTo("scan")).Count);
        Assert.Equal(new RangeDeleted(2), _bench.AnswerTo("delete"));
        Assert.Equal(1, SumOf("again"));
    }

    [Fact]
    public void Watches_and_waits_for_locks_are_exempt()
    {
        var acquire = new AcquireLock(Counter, LockHolder.FromText("a"), TimeSpan.FromMinutes(1));

        Assert.False(SenderOrder<string>.AppliesTo(new Watch(KeyRange.All)));
        Assert.False(SenderOrder<string>.AppliesTo(acquire));
        Assert.True(SenderOrder<string>.AppliesTo(acquire with { Waits = false }));
    }

    private void TellIncrements(int count)
    {
        for (var number = 1; number <= count; number++)
        {
            _bench.Tell($"{number}", new Increment(Counter));
        }
    }

    private long SumOf(string client) => Assert.IsType<Counted>(_bench.AnswerTo(client)).Value;

    private string ValueOf(string client) => Texts(new BatchDone([_bench.AnswerTo(client)!]))[0];
}
