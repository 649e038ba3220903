using System.Threading.Channels;
using Akka.Actor;
using ShardedKv.Actors.Placements;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Meta;

namespace ShardedKv.Actors.Tests.Placements;

public sealed class PlacementTests
{
    private static readonly Key _key = Key.FromText("cart/1");

    /// <summary>With four nodes and three replicas a group, each node lacks some: it learns from the others who leads them.</summary>
    [Fact]
    public async Task Every_node_tells_where_each_key_lives_and_a_lost_leader_is_followed_by_the_next()
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 4, groups: 4);
        await TestCluster.UntilAsync(() => Task.FromResult(Enumerable.Range(0, 4).All(node => IsWhole(cluster[node].Placement))));
        var before = cluster[0].Placement.Find(_key)!;
        var status = await cluster[0].StatusAsync(TimeSpan.FromSeconds(2));
        Assert.Equal(status.Groups.Single(group => group.Group == before.Group.Value).LeaderNode, before.Leader!.Node.Value);
        Assert.Equal(before, cluster[0].Placement.Find(before.Shard));

        var led = before.Leader.Node.Value[1] - '1';
        var other = (led + 1) % 4;
        var changes = Subscribe(cluster.System(other));
        await cluster.StopAsync(led);

        using var patience = new CancellationTokenSource(TestCluster.Patience);
        var after = await FindAsync(changes, placement => placement.Find(_key)!.Leader!.Node != before.Leader.Node, patience.Token);
        Assert.Same(after, cluster[other].Placement);
        Assert.Equal(before.Shard, after.Find(_key)!.Shard);
    }

    [Fact]
    public async Task A_shard_that_moves_is_told_with_the_next_number()
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 1, groups: 2);
        var place = cluster[0].Placement.Find(_key)!;
        var number = cluster[0].Placement.Number;
        var changes = Subscribe(cluster.System(0));
        var other = cluster[0].Placement.Shards.First(shard => shard.Group != place.Group).Group;

        await cluster[0].ChangeAsync(RequestId.FromText("move"), new Move(place.Shard, other), TestCluster.Patience);

        using var patience = new CancellationTokenSource(TestCluster.Patience);
        var moved = await FindAsync(changes, placement => placement.Number > number, patience.Token);
        Assert.Equal(place with { Group = other, Leader = moved.Find(_key)!.Leader }, moved.Find(_key));
        Assert.Equal("n1", moved.Find(_key)!.Leader!.Node.Value);
    }

    /// <summary>Three nodes lead four groups. The node with two gives one away, and the store finds that as even as before.</summary>
    [Fact]
    public async Task A_leader_goes_where_an_application_has_its_entities()
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 3, groups: 4);
        await TestCluster.UntilAsync(() => Task.FromResult(IsWhole(cluster[0].Placement) && Led(cluster[0].Placement).Select(node => node.Count()).Order().SequenceEqual([1, 1, 2])));
        var led = Led(cluster[0].Placement).OrderBy(node => node.Count()).ToArray();
        var (from, to, group) = (led[2].Key!, led[0].Key!, led[2].First().Group);

        await TestCluster.UntilAsync(() =>
        {
            // One that does not come about is no harm.
            cluster[0].MoveLeader(group, from.Node, to.Address);
            return Task.FromResult(cluster[0].Placement.Shards.First(place => place.Group == group).Leader == to);
        });

        static IEnumerable<IGrouping<KvLeader?, ShardPlace>> Led(KvPlacement placement) => placement.Shards.DistinctBy(place => place.Group).GroupBy(place => place.Leader);
    }

    private static bool IsWhole(KvPlacement placement) => placement.Shards.Length == 16 && placement.Shards.All(shard => shard.Leader is not null);

    private static async Task<KvPlacement> FindAsync(ChannelReader<KvPlacement> changes, Predicate<KvPlacement> isIt, CancellationToken patience)
    {
        while (true)
        {
            if (await changes.ReadAsync(patience) is var placement && isIt(placement))
            {
                return placement;
            }
        }
    }

    private static ChannelReader<KvPlacement> Subscribe(ActorSystem system)
    {
        var changes = Channel.CreateUnbounded<KvPlacement>();
        var writer = changes.Writer;
        system.EventStream.Subscribe(system.ActorOf(Props.Create(() => new Subscriber(writer))), typeof(KvPlacementChanged));
        return changes.Reader;
    }

    private sealed class Subscriber : ReceiveActor
    {
        public Subscriber(ChannelWriter<KvPlacement> changes) => Receive<KvPlacementChanged>(change => changes.TryWrite(change.Placement));
    }
}
