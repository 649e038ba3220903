using System.Diagnostics;
using Akka.MultiNode.TestAdapter;
using static Akka.Remote.Transport.ThrottleTransportAdapter;

namespace ShardedKv.MultiNode.Tests;

[Trait("Category", "Long")]
public class SlowLinkSpec : ShopSpec
{
    private const int Bytes = 500_000;
    private const float Megabits = 4;

    private readonly ThreeShops _shops;

    public SlowLinkSpec()
        : this(new ThreeShops())
    {
    }

    protected SlowLinkSpec(ThreeShops config)
        : base(config, typeof(SlowLinkSpec)) => _shops = config;

    [MultiNodeFact]
    public async Task A_value_leaves_a_throttled_node_no_faster_than_the_throttle_allows()
    {
        await AwaitOpenAsync();
        await RunOnAsync(
            async () =>
            {
                await TestConductor.Throttle(_shops.First, _shops.Second, Direction.Send, Megabits);
                await TestConductor.Throttle(_shops.First, _shops.Third, Direction.Send, Megabits);
                var since = Stopwatch.StartNew();
                await PutAsync("catalog", new string('c', Bytes));

                // The throttle lets a message pass before it has paid for it.
                Assert.InRange(since.Elapsed.TotalSeconds, 0.8 * Bytes * 8 / (Megabits * 1e6), double.MaxValue);
            },
            _shops.First);
        EnterBarrier("written");
        Assert.Equal(Bytes, (await GetAsync("catalog")).Length);
        EnterBarrier("read");
    }
}
