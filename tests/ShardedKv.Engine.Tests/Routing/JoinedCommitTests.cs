using ShardedKv.Core.Keys;
using ShardedKv.Core.Meta;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.HandOff;
using ShardedKv.Engine.Store;
using ShardedKv.Engine.Tests.Groups;
using ShardedKv.Engine.Transactions;

namespace ShardedKv.Engine.Tests.Routing;

/// <summary>Transactions whose shards are in one group.</summary>
public sealed class JoinedCommitTests
{
    private static readonly Key[] Keys = BankBench.KeysInLockOrder(3);
    private static readonly Transaction Counting = new([], [.. Keys.Select(key => new Increment(key))], []);

    private readonly BankBench _bench = new(isOneGroup: true);

    [Theory, InlineData(FeatureLevels.Lookups, 1), InlineData(FeatureLevels.Lookups - 1, 6)]
    public void They_take_one_log_entry_and_the_reply_covers_every_shard(int level, int entries)
    {
        var bench = new BankBench(level: level, isOneGroup: true);
        bench.Do(Counting);
        bench.SettleConfirmations();
        var before = bench.Group.Store.Applied.Index.Value;

        var done = Assert.IsType<TransactionDone>(bench.Do(Counting));
        bench.SettleConfirmations();

        Assert.Equal(entries, bench.Group.Store.Applied.Index.Value - before);
        Assert.Equal(["2", "2", "2"], BankBench.Texts(done));
        Assert.Equal([2, 2, 2], done.Seen.Marks.Select(mark => mark.Revision.Value));
        Assert.Null(bench.Group.Machine.FirstUnfinished);
    }

    [Fact]
    public void The_first_failed_comparison_of_any_shard_chooses_the_other_branch_in_all()
    {
        Compare[] comparisons =
            [new(Keys[2], new IfAbsent()), new(Keys[1], new IfPresent()), new(Keys[0], new IfPresent())];

        var done = _bench.Do(new Transaction([.. comparisons], [new Delete(Keys[0])], Counting.Then));

        Assert.Equal(Keys[1], Assert.IsType<TransactionDone>(done).Conflict);
        Assert.Equal(["1", "1", "1"], Values());
    }

    [Theory, InlineData(0), InlineData(1), InlineData(2)]
    public void A_refused_operation_undoes_those_of_all_shards(int refused)
    {
        _bench.Do(new Put(Keys[refused], "text"u8.ToArray()));

        Assert.Equal(Keys[refused], Assert.IsType<TransactionRefused>(_bench.Do(Counting)).Key);

        Assert.Equal(Keys.Select(key => key == Keys[refused] ? "text" : ""), Values());
        Assert.Equal(1, Assert.IsType<Done>(_bench.Do(new Put(Keys[(refused + 1) % 3], default))).Revision.Value);
    }

    [Fact]
    public void A_retry_gets_the_results_of_all_shards_and_the_ID_serves_no_other_transaction()
    {
        var identified = Counting with { Id = RequestId.FromText("once") };
        _bench.Do(identified);

        Assert.Equal(["1", "1", "1"], BankBench.Texts(_bench.Do(identified)));
        var other = _bench.Do(identified with { Then = identified.Then[..2] });
        Assert.Equal(RejectReason.RequestIdReused, Assert.IsType<Rejected>(other).Reason);
        Assert.Equal(["1", "1", "1"], Values());
    }

    [Fact]
    public void One_that_keeps_finding_a_key_locked_prepares_each_shard_and_its_late_copy_does_nothing()
    {
        var prepare = new TransactionStep(Keys[1], StepKind.Prepare, Guid.NewGuid())
        {
            Then = [new Increment(Keys[1])],
            Keys = [Keys[2]],
        };
        _bench.Group.Apply(GroupUnderTest.Of(1, prepare));

        _bench.Ask("joined", Counting);
        var first = Assert.Single(_bench.UnderWay);
        _bench.Run(milliseconds: 400);

        Assert.Equal(2, _bench.LockedKeys);
        _bench.Run(milliseconds: 3_000);
        Assert.Equal(["1", "1", "1"], BankBench.Texts(_bench.AnswerTo("joined")!));
        _bench.Group.Apply(GroupUnderTest.Of(2, first));
        Assert.Equal(["1", "1", "1"], Values());
    }

    [Fact]
    public void Each_shard_can_still_return_as_many_bytes_as_before()
    {
        Array.ForEach(Keys, key => _bench.Do(new Put(key, new byte[Batch.ReadBytesMax / 2])));

        var done = _bench.Do(new Transaction([], [.. Keys.Select(key => new Get(key))], []));

        Assert.All(BankBench.Texts(done), text => Assert.Equal(Batch.ReadBytesMax / 2, text.Length));
    }

    [Fact]
    public void A_move_takes_along_what_the_commit_of_another_shard_has_written_meanwhile()
    {
        _bench.Do(Counting);

        foreach (var shard in GroupUnderTest.Configuration(1, 8, 1).Shards)
        {
            var touched = TouchedRows.Of(_bench.Group.Log, shard.Shard, shard.Range, KeyHashing.WholeKey);

            Assert.All(Keys, key => Assert.Equal(
                shard.Range.Contains(RoutingKey.Of(key.Span, KeyHashing.WholeKey)),
                touched.Contains(StoreKeys.ValueRowOf(key.Span))));
        }
    }

    private List<string> Values() => BankBench.Texts(_bench.Do(new GetMany([.. Keys])));
}
