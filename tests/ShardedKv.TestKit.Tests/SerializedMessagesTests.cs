using ShardedKv.Core.Keys;

namespace ShardedKv.TestKit.Tests;

[Trait("Category", "Long")]
public sealed class SerializedMessagesTests
{
    [Fact]
    public async Task A_cluster_works_while_Akka_serializes_every_local_message()
    {
        await using var cluster = await KvTestCluster.StartAsync(3, options =>
            (options.Config, options.Patience) = ("akka.actor.serialize-messages = on", TimeSpan.FromSeconds(60)));
        var cart = Key.FromText("cart");
        await cluster[0].Store.TransactAsync(transaction =>
        {
            transaction.Put("cart", "book");
            transaction.Put("other", "pen");
            return Task.CompletedTask;
        });

        await cluster.MoveAsync(cart);
        var leader = await cluster.LeaderOfAsync(cart);
        await leader.KillAsync();
        await cluster.UntilAsync(KvTestCondition.Holds(cart, "book"));
        await leader.RestartAsync();
        await cluster.UntilAsync(KvTestCondition.AllShardsServed);

        Assert.Equal(["book", "pen"], await leader.Store.ScanAsync<string>("").Select(one => one.Value).ToListAsync());
    }
}
