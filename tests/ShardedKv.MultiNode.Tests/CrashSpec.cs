using Akka.MultiNode.TestAdapter;
using Akka.Remote.TestKit;

namespace ShardedKv.MultiNode.Tests;

[Trait("Category", "Long")]
public class CrashSpec : ShopSpec
{
    private static readonly string[] Orders = [.. Enumerable.Range(1, 20).Select(number => $"order/{number}")];

    private readonly ThreeShops _shops;

    public CrashSpec()
        : this(new ThreeShops())
    {
    }

    protected CrashSpec(ThreeShops config)
        : base(config, typeof(CrashSpec)) => _shops = config;

    [MultiNodeFact]
    public async Task Keys_outlive_the_process_that_leads_their_group()
    {
        await AwaitOpenAsync();
        await RunOnAsync(() => Task.WhenAll(Orders.Select(order => PutAsync(order, "placed"))), _shops.First);
        EnterBarrier("placed");

        await RunOnAsync(
            async () =>
            {
                var leader = await AwaitLeaderElsewhereAsync();
                await TestConductor.Exit(leader, 0);
            },
            _shops.First);
        EnterBarrier("crashed");

        Assert.All(await Task.WhenAll(Orders.Select(GetAsync)), state => Assert.Equal("placed", state));
        await PutAsync($"order/by-{Myself.Name}", "placed");
        EnterBarrier("done");
    }

    /// <summary>The leader of a group that holds some of the orders. The conductor's own process cannot be told to exit.</summary>
    private async Task<RoleName> AwaitLeaderElsewhereAsync()
    {
        RoleName? leader = null;
        await AwaitAssertAsync(
            async () =>
            {
                var status = await Extension.StatusAsync(TimeSpan.FromSeconds(5));
                var group = status.Groups.First(group => group.Group > 0 && group.LeaderNode is not null && group.LeaderNode != Myself.Name);
                leader = Roles.Single(role => role.Name == group.LeaderNode);
            },
            TimeSpan.FromSeconds(60));
        return leader!;
    }
}
