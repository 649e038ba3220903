using System.Diagnostics;
using Akka.MultiNode.TestAdapter;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using static Akka.Remote.Transport.ThrottleTransportAdapter;

namespace ShardedKv.MultiNode.Tests;

[Trait("Category", "Long")]
public class BrokenLinkSpec : ShopSpec
{
    private const int Keys = 90;

    private readonly ThreeShops _shops;

    public BrokenLinkSpec()
        : this(ThreeShops.WithFailover())
    {
    }

    protected BrokenLinkSpec(ThreeShops config)
        : base(config, typeof(BrokenLinkSpec)) => _shops = config;

    [MultiNodeFact]
    public async Task Two_nodes_without_a_link_reach_each_other_through_the_third()
    {
        await AwaitOpenAsync();
        await PutAllAsync("before");
        EnterBarrier("written");

        await RunOnAsync(() => TestConductor.Blackhole(_shops.First, _shops.Second, Direction.Both), _shops.First);
        EnterBarrier("cut");
        await Task.Delay(TimeSpan.FromSeconds(5));

        // This lasts longer than a membership lease.
        for (var since = Stopwatch.StartNew(); since.Elapsed < TimeSpan.FromSeconds(4); await Task.Delay(200))
        {
            await PutAllAsync("during");
        }

        var status = await Extension.StatusAsync(TimeSpan.FromSeconds(5));
        Assert.Empty(status.DeadMembers ?? []);

        // The puts would also succeed if the blackhole had left the store's link alone.
        await AwaitAssertAsync(
            async () => Assert.Contains(
                $"{_shops.First.Name} and {_shops.Second.Name} cannot reach each other directly, "
                    + $"so their messages go through {_shops.Third.Name}",
                Assert.Single(await LinkWarningsAsync()),
                StringComparison.Ordinal),
            Patience);
        EnterBarrier("served");

        await RunOnAsync(() => TestConductor.PassThrough(_shops.First, _shops.Second, Direction.Both), _shops.First);
        EnterBarrier("healed");
        await AwaitAssertAsync(async () => Assert.Empty(await LinkWarningsAsync()), Patience);
        Assert.Equal("during", await GetAsync($"{_shops.First.Name}/0"));
        EnterBarrier("read");
    }

    private async Task<IReadOnlyList<string>> LinkWarningsAsync() =>
        (await Extension.StatusAsync(TimeSpan.FromSeconds(5))).LinkWarnings ?? [];

    /// <summary>The keys lie in all groups. The deadline is too short to wait for a link or for an election.</summary>
    private async Task PutAllAsync(string value)
    {
        var deadline = value == "before" ? null : (TimeSpan?)TimeSpan.FromSeconds(3);
        var replies = await Task.WhenAll(Enumerable.Range(0, Keys).Select(number => AskAsync(
            new Put(Key.FromText($"{Myself.Name}/{number}"), System.Text.Encoding.UTF8.GetBytes(value)), deadline)));
        Assert.All(replies, reply => Assert.IsType<Done>(reply));
    }
}
