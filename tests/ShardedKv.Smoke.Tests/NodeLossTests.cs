using Akka.Actor;
using ShardedKv.Persistence;
using ShardedKv.TestKit;

namespace ShardedKv.Smoke.Tests;

/// <summary>Three embedded nodes without Akka.Hosting.</summary>
public sealed class NodeLossTests
{
    private const string Hocon = """
        akka.extensions = ["ShardedKv.Persistence.ShardedKvPersistenceProvider, ShardedKv.Persistence"]
        akka.persistence.journal.plugin = "akka.persistence.journal.sharded-kv"
        akka.persistence.snapshot-store.plugin = "akka.persistence.snapshot-store.sharded-kv"
        """;

    private static readonly TimeSpan Patience = ThreeApplications.Patience;

    [Fact]
    public async Task A_persistent_actor_goes_on_at_another_node_after_its_leader_was_killed()
    {
        await using var cluster = await KvTestCluster.StartAsync(
            nodes: 3, options => (options.Config, options.Patience) = (Hocon, Patience));
        var leader = await cluster.LeaderOfAsync(ShardedKvPersistence.Get(cluster[0].System).KeyOf("ann"));
        var survivor = cluster.Nodes.First(node => node != leader);
        await leader.System.ActorOf(Cart.PropsOf("ann")).Ask<string>("book", Patience);

        await leader.KillAsync();

        Assert.Equal("book, pen", await survivor.System.ActorOf(Cart.PropsOf("ann")).Ask<string>("pen", Patience));
    }
}
