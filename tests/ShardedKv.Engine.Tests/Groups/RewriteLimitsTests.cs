using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Sessions;
using ShardedKv.Engine.Transactions;

namespace ShardedKv.Engine.Tests.Groups;

/// <summary>Small requests that make a shard write large stored values again.</summary>
public sealed class RewriteLimitsTests
{
    private const int Keys = 70;
    private const int KeysPerBatch = 65;
    private const int ValueBytes = (1 << 20) - 1_000;

    private readonly GroupUnderTest _group = GroupUnderTest.Serving(shards: 1);
    private long _sequence;

    public RewriteLimitsTests()
    {
        var value = new byte[ValueBytes];
        _group.ApplyAll([.. Enumerable.Range(0, Keys).Select(key => Next(new Put(KeyOf(key), value)))]);
    }

    [Fact]
    public void An_entry_postpones_rewrites_beyond_its_limit_and_each_is_done_once_when_it_is_sent_again()
    {
        Command[] appends = [.. Appends(20).Select(append => Next(append))];

        var first = _group.ApplyAll([.. appends, Next(new Put(Key.FromText("small"), new byte[1]))]);
        var second = _group.ApplyAll(appends);

        Assert.All([.. first[..17], first[^1], .. second], reply => Assert.IsType<Done>(reply));
        Assert.All(first[17..^1], reply => Assert.IsType<Busy>(reply));
        Assert.All([0, 19], key => Assert.Equal(ValueBytes + 1, LengthOf(key)));
    }

    [Fact]
    public void A_batch_refuses_rewrites_beyond_its_limit_and_does_its_other_operations()
    {
        var batch = new Batch([.. Appends(Keys), new Expire(KeyOf(Keys - 1), null), new Delete(KeyOf(0))]);

        var replies = Assert.IsType<BatchDone>(_group.Apply(Next(batch))).Replies;

        Assert.All([.. replies[..KeysPerBatch], replies[^1]], reply => Assert.IsType<Done>(reply));
        Assert.All(replies[KeysPerBatch..^1], reply => Assert.Equal(Rejections.Of(RejectReason.BatchBounds), reply));
        Assert.Equal(ValueBytes, LengthOf(Keys - 1));
    }

    [Fact]
    public void Many_appends_to_one_value_count_once()
    {
        var batch = new Batch([.. Enumerable.Repeat(Appends(1).Single(), Keys)]);

        _group.Apply(Next(batch));

        Assert.Equal(ValueBytes + Keys, LengthOf(0));
    }

    [Fact]
    public void A_transaction_beyond_the_limit_changes_nothing()
    {
        _group.Apply(Next(Step(StepKind.Commit) with { Then = [.. Appends(Keys)], Decision = Decision.Then }));

        Assert.Equal(ValueBytes, LengthOf(0));
    }

    [Fact]
    public void A_transaction_that_was_prepared_before_the_limit_existed_is_done_whole()
    {
        var prepare = Step(StepKind.Prepare) with { Then = [.. Appends(Keys)], Keys = [KeyOf(0)] };
        _group.Apply(Next(prepare, FeatureLevels.BoundedRewrites - 1));

        _group.Apply(Next(Step(StepKind.Resolve) with { Decision = Decision.Then }));

        Assert.Equal(ValueBytes + 1, LengthOf(Keys - 1));
    }

    [Fact]
    public void Entries_of_an_earlier_level_have_no_limits()
    {
        const int level = FeatureLevels.BoundedRewrites - 1;

        _group.ApplyAll(Next(new Batch([.. Appends(Keys)]), level), Next(Appends(Keys).Last(), level));

        Assert.Equal(ValueBytes + 2, LengthOf(Keys - 1));
    }

    private static Key KeyOf(int number) => Key.FromText($"big/{number}");

    private static TransactionStep Step(StepKind kind) => new(KeyOf(0), kind, new Guid(1, 0, 0, new byte[8]));

    private static IEnumerable<Append> Appends(int count) =>
        Enumerable.Range(0, count).Select(key => new Append(KeyOf(key), new byte[1]));

    private Command Next(KvRequest request, int level = FeatureLevels.BoundedRewrites) =>
        GroupUnderTest.Of(++_sequence, request) with { Level = level };

    private int LengthOf(int key) => Assert.IsType<Found>(_group.Get($"big/{key}")).Value.Length;
}
