using ShardedKv.Core.Keys;
using ShardedKv.Core.Meta;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Formats;

namespace ShardedKv.Engine.Tests.Routing;

/// <summary>What <see cref="KvReply.MaySendAgain"/> tells a caller whose write has an unknown outcome.</summary>
public sealed class SafeRetryTests
{
    private static readonly Key Counter = Key.FromText("counter");

    private readonly BankBench _bench = new();

    public SafeRetryTests()
    {
        // The region learns the shard's time; until then no write of it can be applied.
        _bench.Do(new Increment(Counter));
        _bench.IsLost = _ => true;
    }

    [Theory, InlineData(false), InlineData(true)]
    public void A_write_may_be_sent_again_only_if_it_has_an_id(bool hasId)
    {
        RequestId? id = hasId ? RequestId.FromText("once") : null;

        var single = _bench.Do(new Increment(Counter) { Id = id });
        var many = Assert.IsType<ManyAnswered>(_bench.Do(new PutMany([new Put(Counter, default)]) { Id = id }));

        Assert.Equal(hasId, Assert.IsType<OutcomeUnknown>(single).MaySendAgain);
        Assert.Equal(hasId, Assert.IsType<OutcomeUnknown>(Assert.Single(many.Replies)).MaySendAgain);
        Assert.Equal(hasId, ReplyCodec.Decode(ReplyCodec.Encode(single)).MaySendAgain);
    }

    [Fact]
    public void A_renewal_and_a_fenced_read_may_always_be_sent_again()
    {
        var renewal = new RenewLock(Counter, LockHolder.FromText("job"), TimeSpan.FromSeconds(15));

        Assert.True(Assert.IsType<OutcomeUnknown>(_bench.Do(renewal)).MaySendAgain);
        Assert.True(_bench.Do(new Get(Counter) { Holding = new LockToken(Counter, 1) }).MaySendAgain);
    }
}
