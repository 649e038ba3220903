using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Store;
using ShardedKv.Engine.Transactions;

namespace ShardedKv.Engine.Tests.Routing;

/// <summary>Writes of a region whose session at a shard is full of large replies.</summary>
public sealed class FullSessionTests
{
    private static readonly Key[] Keys = BankBench.KeysInLockOrder(2);
    private static readonly Transaction Read = new([], [new Get(Keys[0])], []);

    [Theory, InlineData(FeatureLevels.ParallelCommits, true), InlineData(FeatureLevels.ParallelCommits - 1, false)]
    public void A_write_that_large_replies_have_overtaken_gets_through(int level, bool isAnswered)
    {
        var bench = WithLargeValue(level);
        bench.Ask("oldest", new Delete(Keys[0]));
        bench.Do(Read);
        bench.Do(Read);

        bench.IsDelayed = _ => false;
        bench.Run(milliseconds: 300);

        Assert.Equal(isAnswered, bench.AnswerTo("oldest") is Done);
    }

    [Fact]
    public void A_write_that_was_sent_before_large_replies_arrived_gets_through()
    {
        var bench = WithLargeValue();
        bench.Ask("first", Read);
        bench.Ask("second", Read);
        bench.Ask("last", new Delete(Keys[0]));
        bench.Settle();

        bench.IsDelayed = _ => false;
        bench.Run(milliseconds: 300);

        Assert.IsType<Done>(bench.AnswerTo("last"));
    }

    [Fact]
    public void A_prepared_transaction_unlocks_its_keys()
    {
        var bench = WithLargeValue();
        var shards = Groups.GroupUnderTest.Configuration(1, 8);
        var neighbor = Enumerable.Range(0, 1_000).Select(number => Key.FromText($"neighbor{number}"))
            .First(key => shards.Find(key.RoutingKey) == shards.Find(Keys[0].RoutingKey));
        bench.IsDelayed = request => request is Delete or TransactionStep { Kind: StepKind.Resolve };
        bench.Ask("oldest", new Delete(neighbor));
        bench.Ask("both", new Transaction([], [new Increment(neighbor), new Increment(Keys[1])], []));
        bench.Settle();
        bench.Do(Read);
        bench.Do(Read);

        bench.IsDelayed = request => request is Delete;
        bench.Settle();

        Assert.IsType<TransactionDone>(bench.AnswerTo("both"));
    }

    [Fact]
    public void The_row_of_a_full_session_grows_no_further()
    {
        var bench = WithLargeValue();
        bench.IsDelayed = request => request is GetAndDelete;
        bench.Ask("oldest", new GetAndDelete(Keys[0]));
        bench.Do(Read);
        bench.Do(Read);

        bench.IsDelayed = _ => false;
        bench.Settle();

        Assert.True(bench.AnswerTo("oldest")!.IsResult);
        using var snapshot = bench.Group.Store.Snapshot();
        var largest = snapshot.Scan(StoreKeys.ShardsDataFirst, StoreKeys.End).Max(row => row.Value.Length);
        Assert.InRange(largest, 1_800_000, 1_900_000);
    }

    private static BankBench WithLargeValue(int level = FeatureLevels.Known)
    {
        var bench = new BankBench(level: level) { IsDelayed = request => request is Delete };
        bench.Do(new Put(Keys[0], new byte[900_000]));
        return bench;
    }
}
