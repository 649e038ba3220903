using ShardedKv.Core.Keys;
using ShardedKv.Core.Meta;
using ShardedKv.Core.Requests;

namespace ShardedKv.Engine.Tests.Routing;

/// <summary>What a region refuses by itself, since no shard would take it.</summary>
public sealed class RequestRulesTests
{
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(10);

    private readonly RoutingBench _bench = new();

    [Fact]
    public void A_batch_of_several_shards_is_refused_at_the_door_with_two_of_its_keys()
    {
        _bench.Configure(shards: 4);
        KvRequest[] gets = [.. Enumerable.Range(0, 100).Select(key => new Get(Key.FromText($"k{key}")))];

        var refused = Assert.IsType<Rejected>(_bench.AcceptOne("a", new Batch([.. gets]), Deadline).Reply);
        var sent = _bench.AcceptOne("b", new Batch([gets[0], new Put(gets[0].Key, default), gets[0]]), Deadline);

        Assert.Equal(RejectReason.SeveralShards, refused.Reason);
        Assert.Matches("^the keys k0 and k[0-9]+ are in different shards \\(s[0-9]+ and s[0-9]+\\), but all keys of a batch must be in one; nothing was done$", refused.Detail);
        Assert.Null(sent.Reply);
    }

    [Fact]
    public void What_is_no_batch_or_too_large_a_one_never_leaves_the_door()
    {
        var key = Key.FromText("k");
        (string Detail, RejectReason Reason, KvRequest[] Operations)[] refused =
        [
            ("the batch is empty", RejectReason.Malformed, []),
            ("the batch has 1001 operations, at most 1000", RejectReason.BatchBounds, [.. Enumerable.Repeat(new Get(key), 1001)]),
            ("the batch has 2100", RejectReason.BatchBounds, [.. Enumerable.Repeat(new Put(key, new byte[700_000]), 3)]),
            ("operation 2 of the batch is a Batch", RejectReason.Malformed, [new Get(key), new Batch([new Get(key)])]),
            ("operation 1 of the batch is a Transaction", RejectReason.Malformed, [new Transaction([], [new Get(key)], [])]),
            ("operation 1 of the batch is a PutMany", RejectReason.Malformed, [new PutMany([new Put(key, default)])]),
            ("operation 1 of the batch is a Scan", RejectReason.Malformed, [new Scan(KeyRange.All)]),
            ("operation 1 of the batch has an id", RejectReason.Malformed, [new Delete(key) { Id = RequestId.FromText("a") }]),
            ("the value has 1048577 bytes", RejectReason.ValueBounds, [new Get(key), new Put(key, new byte[1_048_577])]),
        ];
        _bench.Configure();

        foreach (var (detail, reason, operations) in refused)
        {
            var reply = Assert.IsType<Rejected>(_bench.AcceptOne("a", new Batch([.. operations]), Deadline).Reply);
            Assert.Equal(reason, reply.Reason);
            Assert.StartsWith(detail, reply.Detail, StringComparison.Ordinal);
        }
    }

    [Fact]
    public void In_an_older_cluster_a_counter_is_not_known_yet()
    {
        _bench.Configure(featureLevel: FeatureLevels.Counters - 1);

        var refused = _bench.AcceptOne("a", new Increment(Key.FromText("k")) { Id = RequestId.FromText("once") }, Deadline);

        Assert.Equal(RejectReason.FeatureLevel, Assert.IsType<Rejected>(refused.Reply).Reason);
    }

    [Fact]
    public void Keys_that_expire_wait_for_every_node_to_know_them_and_their_times_are_bounded()
    {
        _bench.Configure(featureLevel: FeatureLevels.Expiry - 1);
        Assert.All(Of(TimeSpan.FromSeconds(1)), write => Assert.Equal(RejectReason.FeatureLevel, Reason(_bench, write)));

        var other = new RoutingBench();
        other.Configure();
        foreach (var after in (TimeSpan[])[TimeSpan.Zero, TimeSpan.FromMilliseconds(-1), ExpiryBounds.Max + TimeSpan.FromTicks(1), TimeSpan.MaxValue])
        {
            Assert.All(Of(after), write => Assert.Equal(RejectReason.ExpiryBounds, Reason(other, write)));
        }

        Assert.Null(other.AcceptOne("a", Of(ExpiryBounds.Max)[0], Deadline).Reply);

        static KvWrite[] Of(TimeSpan after) =>
        [
            new Put(Key.FromText("k"), default) { ExpiresAfter = after },
            new CompareAndSet(Key.FromText("k"), new IfAbsent(), default) { ExpiresAfter = after },
            new Expire(Key.FromText("k"), after),
        ];

        static RejectReason Reason(RoutingBench bench, KvWrite write) => Assert.IsType<Rejected>(bench.AcceptOne("a", write, Deadline).Reply).Reason;
    }
}
