using Akka.MultiNode.TestAdapter;
using Akka.Remote.TestKit;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using static Akka.Remote.Transport.ThrottleTransportAdapter;

namespace ShardedKv.MultiNode.Tests;

[Trait("Category", "Long")]
public class CutOffSpec : ShopSpec
{
    private readonly ThreeShops _shops;

    public CutOffSpec()
        : this(new ThreeShops())
    {
    }

    protected CutOffSpec(ThreeShops config)
        : base(config, typeof(CutOffSpec)) => _shops = config;

    [MultiNodeFact]
    public async Task A_node_that_is_cut_off_refuses_and_is_right_again_after_the_cut()
    {
        await AwaitOpenAsync();
        await RunOnAsync(() => PutAsync("order/17", "placed"), _shops.First);
        EnterBarrier("placed");
        Assert.Equal("placed", await GetAsync("order/17"));
        EnterBarrier("seen by all");

        await RunOnAsync(() => ToThirdAsync(TestConductor.Blackhole), _shops.First);
        EnterBarrier("cut off");
        await RunOnAsync(() => PutAsync("order/17", "paid"), _shops.First);
        EnterBarrier("paid");
        await RunOnAsync(
            async () =>
            {
                var read = AskAsync(new Get(Key.FromText("order/17")), TimeSpan.FromSeconds(1));
                var written = AskAsync(new Put(Key.FromText("order/18"), "placed"u8.ToArray()), TimeSpan.FromSeconds(1));
                Assert.IsType<Unavailable>(await read);
                Assert.True(await written is Unavailable or OutcomeUnknown, $"a write without a majority was answered {await written}");
            },
            _shops.Third);
        EnterBarrier("refused");

        await RunOnAsync(() => ToThirdAsync(TestConductor.PassThrough), _shops.First);
        EnterBarrier("healed");
        await RunOnAsync(
            async () =>
            {
                Assert.Equal("paid", await GetAsync("order/17"));
                await PutAsync("order/17", "sent");
            },
            _shops.Third);
        EnterBarrier("sent");
        Assert.Equal("sent", await GetAsync("order/17"));
        EnterBarrier("seen by all again");
    }

    private Task ToThirdAsync(Func<RoleName, RoleName, Direction, Task> change) =>
        Task.WhenAll(change(_shops.First, _shops.Third, Direction.Both), change(_shops.Second, _shops.Third, Direction.Both));
}
