using ShardedKv.Core.Keys;
using ShardedKv.Core.Meta;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Batches;
using ShardedKv.Engine.Formats;
using ShardedKv.Engine.RangeDeletes;
using ShardedKv.Engine.Scans;
using ShardedKv.Engine.Tests.Groups;
using ShardedKv.Engine.Transactions;

namespace ShardedKv.Engine.Tests.Routing;

public sealed class RangeDeleteTests
{
    private static readonly DeleteRange Carts = new(KeyRange.Prefix("cart/"));
    private static readonly DeleteRange CartsWithId = Carts with { Id = RequestId.FromText("empty the carts") };

    private BankBench _bench = new(regions: 2);

    [Theory]
    [InlineData(1), InlineData(8), InlineData(100)]
    public void It_deletes_the_range_in_bounded_steps_and_nothing_beside_it(int shards)
    {
        _bench = new BankBench(shards: shards);
        Fill(2_500);
        Put("cart");
        Put("cart0");
        var largest = 0;
        _bench.IsLost = request => (largest = Math.Max(largest, (request as DeleteKeys)?.Keys.Length ?? 0)) < 0;

        Assert.Equal(new RangeDeleted(2_500), _bench.Do(Carts));

        Assert.InRange(largest, 1, RangeDeleteCoordinator.StepKeysMax);
        Assert.Equal(["cart", "cart0"], Keys());
        Assert.Equal(new RangeDeleted(0), _bench.Do(Carts));
    }

    [Fact]
    public void A_step_ends_early_when_its_values_are_large()
    {
        _bench = new BankBench(shards: 1);
        for (var key = 0; key < 10; key++)
        {
            _bench.Do(new Put(Key.FromText($"cart/{key}"), new byte[1 << 20]));
        }

        List<int> listed = [];
        _bench.IsLost = request =>
        {
            listed.AddRange(request is DeleteKeys step ? [step.Keys.Length] : []);
            return false;
        };

        Assert.Equal(new RangeDeleted(10), _bench.Do(Carts));
        Assert.Equal([10, 6, 2], listed);
    }

    [Fact]
    public void It_spares_locks_and_the_parts_of_large_values_even_if_the_range_names_them()
    {
        var (part, name) = (Key.Of((byte[])[.. ReservedKeys.Prefix, 1]), Key.FromText("cart/lock"));
        _bench.Do(new Put(part, default));
        _bench.Do(new AcquireLock(name, LockHolder.FromText("a"), TimeSpan.FromMinutes(1)));
        Fill(3);

        Assert.Equal(new RangeDeleted(0), _bench.Do(new DeleteRange(ReservedKeys.Range)));
        Assert.Equal(new RangeDeleted(3), _bench.Do(DeleteRange.All));

        Assert.IsType<Found>(_bench.Do(new Get(part)));
        Assert.IsType<LockTaken>(_bench.Do(new GetLock(name)));
    }

    [Fact]
    public void An_expired_key_is_not_counted()
    {
        Fill(2);
        _bench.Do(new Put(Key.FromText("cart/old"), default) { ExpiresAfter = TimeSpan.FromSeconds(1) });
        _bench.Pass(2_000);

        Assert.Equal(new RangeDeleted(2), _bench.Do(Carts));
    }

    [Fact]
    public void A_retry_under_its_id_finishes_the_work_and_returns_the_whole_count()
    {
        Fill(100);
        var steps = 0;
        _bench.IsLost = request => request is DeleteKeys && ++steps > 3;
        var unknown = Assert.IsType<OutcomeUnknown>(_bench.Do(CartsWithId));
        _bench.IsLost = _ => false;

        Assert.True(unknown.MaySendAgain);
        Assert.InRange(Keys().Count, 1, 99);
        Assert.Equal(new RangeDeleted(100), _bench.Do(CartsWithId));
        Assert.Empty(Keys());
    }

    [Fact]
    public void An_attempt_that_is_overtaken_by_its_retry_deletes_no_key_that_was_written_after_the_reply()
    {
        Fill(20);
        _bench.Ask("slow", CartsWithId, region: 1);
        List<KvRequest> delayed = [];
        _bench.IsDelayed = request =>
        {
            delayed.Add(request);
            return true;
        };
        _bench.Settle();
        _bench.IsDelayed = request => delayed.Exists(one => ReferenceEquals(one, request));
        Assert.Equal(new RangeDeleted(20), _bench.Do(CartsWithId));
        Fill(50);

        _bench.IsDelayed = _ => false;
        _bench.Run(100);

        Assert.Equal(new RangeDeleted(20), _bench.AnswerTo("slow"));
        Assert.Equal(50, Keys().Count);
    }

    [Fact]
    public void Another_range_under_the_same_id_is_a_new_request()
    {
        _bench.Do(CartsWithId);
        Put("order/1");

        var reply = _bench.Do(CartsWithId with { Range = KeyRange.Prefix("order/") });

        Assert.Equal(new RangeDeleted(1), reply);
        Assert.Empty(Keys());
    }

    [Fact]
    public void Only_an_explicit_request_deletes_every_key()
    {
        KeyRange[] mistakes = [default, KeyRange.Prefix(""), KeyRange.Prefix(default(Key)), new(null, default(Key))];

        Assert.All(mistakes, range => Assert.Throws<ArgumentException>(() => new DeleteRange(range)));
        Assert.All(mistakes, range => Assert.Throws<ArgumentException>(() => Carts with { Range = range }));
        Assert.Equal(DeleteRange.All, RequestCodec.Decode(RequestCodec.Encode(DeleteRange.All)));
    }

    [Fact]
    public void A_shard_that_remembers_too_many_values_is_named_as_the_cause()
    {
        _bench = new BankBench(shards: 2, level: FeatureLevels.AnswersOnDisk - 1);
        var shards = GroupUnderTest.Configuration(1, 2);
        var jobs = Enumerable.Range(0, 100).Select(job => Key.FromText($"job/{job}"));
        foreach (var (job, key) in jobs.GroupBy(key => shards.Find(key.RoutingKey)).First().Take(16).Index())
        {
            _bench.Do(new Put(key, new byte[1 << 20]));
            Assert.IsType<Replaced>(_bench.Do(new GetAndDelete(key) { Id = RequestId.FromText($"{job}") }));
        }

        var unknown = Assert.IsType<OutcomeUnknown>(_bench.Do(CartsWithId));

        Assert.Matches("request ids.* 60 s", unknown.Reason);
    }

    [Fact]
    public void It_waits_for_a_transaction_that_has_locked_a_key_which_it_has_listed()
    {
        var keys = BankBench.KeysInLockOrder(2);
        _bench.Do(new Put(keys[0], "1"u8.ToArray()));
        _bench.IsDelayed = request => request is DeleteKeys or TransactionStep { Kind: StepKind.Commit };
        _bench.Ask("delete", new DeleteRange(KeyRange.Only(keys[0])));
        _bench.Run(50);
        _bench.Ask("transfer", new Transaction([], [new Increment(keys[0]), new Increment(keys[1])], []));
        _bench.Run(50);

        _bench.IsDelayed = request => request is TransactionStep { Kind: StepKind.Commit };
        _bench.Run(200);
        Assert.Null(_bench.AnswerTo("delete"));
        _bench.IsDelayed = _ => false;
        _bench.Run(200);

        Assert.Equal(["2", "1"], BankBench.Texts(_bench.AnswerTo("transfer")!));
        Assert.Equal(new RangeDeleted(1), _bench.AnswerTo("delete"));
    }

    [Fact]
    public void A_holder_that_loses_its_lock_is_told_how_many_keys_it_has_deleted()
    {
        _bench = new BankBench(shards: 1);
        Fill(1_500);
        var (name, first) = (Key.FromText("cleaner"), LockHolder.FromText("a"));
        var held = Assert.IsType<LockHeld>(_bench.Do(new AcquireLock(name, first, TimeSpan.FromMinutes(1))));
        var fenced = Carts with { Holding = held.Token };
        _bench.IsDelayed = request => request is ScanShard { Scan.After: not null };
        _bench.Ask("late", fenced);
        _bench.Run(50);
        _bench.Do(new ReleaseLock(name, first));
        _bench.Do(new AcquireLock(name, LockHolder.FromText("b"), TimeSpan.FromMinutes(1)));

        _bench.IsDelayed = _ => false;
        _bench.Run(50);

        var partly = Assert.IsType<RangePartlyDeleted>(_bench.AnswerTo("late"));
        Assert.Equal((1_000, RejectReason.LockLost), (partly.Count, partly.Why.Reason));
        Assert.DoesNotContain("nothing was done", partly.Why.Detail);
        var decoded = ReplyCodec.Decode(ReplyCodec.Encode(partly));
        Assert.Equal(partly, decoded);
        Assert.InRange(Assert.Single(SessionToken.Empty.After(decoded).Marks).Revision.Value, 2_500, long.MaxValue);
        Assert.Equal(RejectReason.LockLost, Assert.IsType<Rejected>(_bench.Do(fenced)).Reason);
        Assert.Equal(500, Keys().Count);
    }

    [Fact]
    public void It_waits_for_its_feature_level_and_is_no_part_of_a_batch()
    {
        _bench = new BankBench(level: FeatureLevels.RangeDeletes - 1);

        Assert.Equal(RejectReason.FeatureLevel, Assert.IsType<Rejected>(_bench.Do(Carts)).Reason);
        Assert.Equal(RejectReason.Malformed, BatchRules.Refusal(new Batch([Carts]))?.Reason);
    }

    private void Put(string key) => Assert.IsType<Done>(_bench.Do(new Put(Key.FromText(key), default)));

    private void Fill(int count) => _bench.Do(
        new PutMany([.. Enumerable.Range(0, count).Select(n => new Put(Key.FromText($"cart/{n}"), default))]));

    private List<string> Keys() =>
        [.. Assert.IsType<Scanned>(_bench.Do(new Scan(KeyRange.All))).Rows.Select(row => row.Key.ToString())];
}
