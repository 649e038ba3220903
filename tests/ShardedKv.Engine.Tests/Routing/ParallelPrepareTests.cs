using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Transactions;
using static ShardedKv.Engine.Tests.Routing.BankBench;

namespace ShardedKv.Engine.Tests.Routing;

/// <summary>Transactions over more than two shards.</summary>
public sealed class ParallelPrepareTests
{
    private static readonly Key[] Keys = KeysInLockOrder(4);

    private readonly BankBench _bench = new();

    public ParallelPrepareTests()
    {
        // Opens the region's session with each shard.
        _bench.Do(Counting(Keys));
        _bench.Settle();
    }

    [Fact]
    public void No_prepare_waits_for_the_answer_to_another()
    {
        _bench.IsDelayed = request => IsPrepareOf(request, Keys[0]);

        _bench.Ask("all", Counting(Keys));
        _bench.Settle();

        Assert.Equal(2, _bench.LockedKeys);
    }

    [Fact]
    public void A_transaction_that_finds_a_key_locked_waits_in_order_and_holds_no_later_key()
    {
        _bench.IsDelayed = request => request is TransactionStep { Kind: StepKind.Commit };
        _bench.Ask("first", Counting(Keys[1], Keys[2]));
        _bench.Settle();

        _bench.Ask("all", Counting(Keys));
        _bench.Run(milliseconds: 100);

        // The first one's Keys[1], and the other's Keys[0]. Holding Keys[2] would keep the first from committing.
        Assert.Equal(2, _bench.LockedKeys);
        _bench.IsDelayed = _ => false;
        _bench.Run(milliseconds: 1_000);
        Assert.IsType<TransactionDone>(_bench.AnswerTo("first"));
        var counts = Assert.IsType<TransactionDone>(_bench.AnswerTo("all")).Replies.Select(reply => ((Counted)reply).Value);
        Assert.Equal([2, 3, 3, 2], counts);
        Assert.Equal(0, _bench.LockedKeys);
    }

    [Fact]
    public void A_prepare_that_is_not_answered_in_time_leaves_no_key_locked()
    {
        _bench.IsDelayed = request => IsPrepareOf(request, Keys[1]);
        _bench.Ask("late", Counting(Keys), deadline: TimeSpan.FromMilliseconds(50));
        _bench.Run(milliseconds: 60);

        _bench.IsDelayed = _ => false;
        _bench.Settle();

        Assert.IsType<Unavailable>(_bench.AnswerTo("late"));
        Assert.Equal(0, _bench.LockedKeys);
    }

    private static Transaction Counting(params Key[] keys) => new([], [.. keys.Select(key => new Increment(key))], []);

    private static bool IsPrepareOf(KvRequest request, Key key) =>
        request is TransactionStep { Kind: StepKind.Prepare } && request.Key == key;
}
