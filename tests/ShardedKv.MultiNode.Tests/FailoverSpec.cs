using Akka.Actor;
using Akka.Cluster.Tools.Singleton;
using Akka.MultiNode.TestAdapter;
using Akka.Remote.TestKit;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using static Akka.Remote.Transport.ThrottleTransportAdapter;

namespace ShardedKv.MultiNode.Tests;

[Trait("Category", "Long")]
public class FailoverSpec : ShopSpec
{
    private readonly ThreeShops _shops;

    public FailoverSpec()
        : this(ThreeShops.WithFailover())
    {
    }

    protected FailoverSpec(ThreeShops config)
        : base(config, typeof(FailoverSpec)) => _shops = config;

    [MultiNodeFact]
    public async Task The_singleton_of_a_member_that_is_cut_off_stops_there_and_starts_on_another()
    {
        var (manager, till) = ("till", Props.Create(() => new Till(Myself.Name)));
        Sys.ActorOf(ClusterSingletonManager.Props(till, ClusterSingletonManagerSettings.Create(Sys)), manager);
        var proxy = Sys.ActorOf(ClusterSingletonProxy.Props($"/user/{manager}", ClusterSingletonProxySettings.Create(Sys)));
        await AwaitOpenAsync();

        // The singleton runs on the oldest member.
        Assert.Equal(_shops.First.Name, await proxy.Ask<string>("where", Patience));
        var stopped = Myself == _shops.First ? (await Sys.ActorSelection($"/user/{manager}/singleton").ResolveOne(Patience)).WatchAsync() : null;
        EnterBarrier("running");

        await RunOnAsync(
            async () =>
            {
                await TestConductor.Blackhole(_shops.First, _shops.Second, Direction.Both);
                await TestConductor.Blackhole(_shops.First, _shops.Third, Direction.Both);
                await stopped!.WaitAsync(Patience);
                var refused = Assert.IsType<Unavailable>(await AskAsync(new Put(Key.FromText("till"), "closed"u8.ToArray())));
                Assert.Contains("membership lease", refused.Reason, StringComparison.Ordinal);
            },
            _shops.First);
        await RunOnAsync(
            async () =>
            {
                await AwaitAssertAsync(async () => Assert.NotEqual(_shops.First.Name, await proxy.Ask<string>("where", TimeSpan.FromSeconds(1))), Patience);
                await PutAsync("till", "open");
                var status = await Extension.StatusAsync(TimeSpan.FromSeconds(1));
                Assert.Single(status.DeadMembers!);
            },
            _shops.Second,
            _shops.Third);
        EnterBarrier("replaced");
    }

    private sealed class Till : ReceiveActor
    {
        public Till(string member) => ReceiveAny(_ => Sender.Tell(member));
    }
}
