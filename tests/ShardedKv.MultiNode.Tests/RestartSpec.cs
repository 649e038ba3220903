using Akka.MultiNode.TestAdapter;

namespace ShardedKv.MultiNode.Tests;

[Trait("Category", "Long")]
public class RestartSpec : ShopSpec
{
    private readonly ThreeShops _shops;

    public RestartSpec()
        : this(new ThreeShops())
    {
    }

    protected RestartSpec(ThreeShops config)
        : base(config, typeof(RestartSpec)) => _shops = config;

    [MultiNodeFact]
    public async Task Two_nodes_that_restart_together_come_back_with_their_data()
    {
        await AwaitOpenAsync();
        await RunOnAsync(() => PutAsync("order/17", "placed"), _shops.First);
        EnterBarrier("placed");

        // Without the data of these two, the first node would never have a majority again.
        await RunOnAsync(
            async () =>
            {
                await TestConductor.Shutdown(_shops.Second);
                await TestConductor.Shutdown(_shops.Third);

                // A barrier does not wait for a node that has not come back yet.
                await AwaitAssertAsync(
                    async () => Assert.Equal(Roles.Count, (await TestConductor.GetNodes()).Count()),
                    TimeSpan.FromSeconds(60));
            },
            _shops.First);
        await RunOnAsync(() => RestartNodeAsync(), _shops.Second, _shops.Third);
        EnterBarrier("restarted");

        await AwaitServingAsync();
        Assert.Equal("placed", await GetAsync("order/17"));
        await PutAsync(Myself.Name, "back");
        EnterBarrier("serving");
    }
}
