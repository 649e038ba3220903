using System.Threading.Channels;
using Akka.Actor;
using ShardedKv.Actors.Controller;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Meta;
using ShardedKv.Raft;

namespace ShardedKv.Actors.Tests.Controller;

/// <summary>An application's actors use the controller from any node.</summary>
public sealed class ControllerActorTests
{
    [Fact]
    public async Task One_controller_publishes_the_changes_of_all_nodes_in_order_and_is_replaced_when_its_node_stops()
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 3, groups: 1);
        var first = await OnlyControllerAsync(cluster, [0, 1, 2]);
        int[] others = [(first + 1) % 3, (first + 2) % 3];
        var (one, other) = (cluster[others[0]].Controller, cluster[others[1]].Controller);
        var published = Channel.CreateUnbounded<Configuration>();
        var subscriber = cluster.System(others[0]).ActorOf(Props.Create(() => new Subscriber(published.Writer)));
        one.Tell(new SubscribeToConfigurations(subscriber));
        var began = await one.Ask<Configuration>(new QueryConfiguration(), TestCluster.Patience);

        var joined = await ChangeAsync(one, new JoinAuto(Groups: 1, Replicas: 3));
        await cluster.StopAsync(first);
        await OnlyControllerAsync(cluster, others);
        var shard = joined.Shards.First(shard => shard.Group == new GroupId(1)).Shard;
        var moved = await ChangeAsync(other, new Move(shard, new GroupId(2)));
        var left = await ChangeAsync(one, new Leave([new GroupId(1)]));

        Assert.Equal(new GroupId(2), moved.Shards.Single(each => each.Shard == shard).Group);
        Assert.All(left.Shards, each => Assert.Equal(new GroupId(2), each.Group));
        for (var number = began.Number.Value; number <= left.Number.Value; number++)
        {
            var told = await published.Reader.ReadAsync().AsTask().WaitAsync(TestCluster.Patience);
            var asked = await other.Ask<Configuration>(new QueryConfiguration(number), TestCluster.Patience);
            Assert.Equal((number, number), (told.Number.Value, asked.Number.Value));
            Assert.Equal(asked.Shards.AsEnumerable(), told.Shards);
        }
    }

    [Fact]
    public async Task A_mistake_fails_its_own_ask_and_the_controller_goes_on()
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 1, groups: 1);
        var controller = cluster[0].Controller;

        await Assert.ThrowsAsync<ArgumentException>(() => controller.Ask<object>("join", TestCluster.Patience));
        await Assert.ThrowsAsync<ArgumentException>(
            () => controller.Ask<OperationAnswer>(new Leave(default), TestCluster.Patience));
        var missing = await Assert.ThrowsAsync<KeyNotFoundException>(
            () => controller.Ask<Configuration>(new QueryConfiguration(99), TestCluster.Patience));
        var refused = await controller.Ask<OperationAnswer>(new Leave([new GroupId(9)]), TestCluster.Patience);

        Assert.EndsWith("from 1 to 1.", missing.Message, StringComparison.Ordinal);
        Assert.IsType<OperationAnswer.Refused>(refused);
    }

    private static async Task<Configuration> ChangeAsync(IActorRef controller, OperationBody change)
    {
        var done =
            Assert.IsType<OperationAnswer.Done>(await controller.Ask<OperationAnswer>(change, TestCluster.Patience));
        return await controller.Ask<Configuration>(new QueryConfiguration(done.Number.Value), TestCluster.Patience);
    }

    /// <returns>The node on which the controller runs, once that is exactly one of these.</returns>
    private static async Task<int> OnlyControllerAsync(TestCluster cluster, int[] nodes)
    {
        int[] running = [];
        await TestCluster.UntilAsync(async () =>
        {
            var found = await Task.WhenAll(nodes.Select(node => cluster.System(node)
                .ActorSelection("/system/sharded-kv/controller-*")
                .Ask<ActorIdentity>(new Identify(node), TestCluster.Patience)));
            running = [.. found.Where(one => one.Subject is not null).Select(one => (int)one.MessageId)];
            return running.Length == 1;
        });
        return running[0];
    }

    private sealed class Subscriber(ChannelWriter<Configuration> published) : UntypedActor
    {
        protected override void OnReceive(object message) => published.TryWrite((Configuration)message);
    }
}
