using Akka.Actor;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;

namespace ShardedKv.Actors.Tests.Regions;

public sealed class RegionPartitionTests
{
    private const string Partitioned = "region.partitions = 3";

    private static readonly Key[] Keys = [.. Enumerable.Range(0, 24).Select(number => Key.FromText($"counter {number}"))];

    [Fact]
    [Trait("Category", "Long")]
    public async Task Every_way_of_asking_counts_exactly_once_while_a_node_is_lost()
    {
        await using var cluster = await TestCluster.StartAsync(3, groups: 4, Partitioned);
        var (node, client) = (cluster[0], await cluster.ClientAsync());
        await cluster.AskUntilDoneAsync(0, new Get(Keys[0]));
        Assert.Equal([0, 1, 2], Keys.Select(key => node.Partitions.PartitionOf(new Get(key))).Distinct().Order());

        await CountAsync();
        await Task.WhenAll(CountAsync(), cluster.StopAsync(2));
        await CountAsync();

        foreach (var key in Keys)
        {
            var found = Assert.IsType<Found>(await cluster.AskUntilDoneAsync(1, new Get(key)));
            Assert.Equal("12"u8, found.Value.Span);
        }

        async Task CountAsync()
        {
            var replies = await Task.WhenAll(Keys.SelectMany(key => new[]
            {
                node.Store.AskAsync(new Increment(key), TestCluster.Patience),
                client.Store.AskAsync(new Increment(key), TestCluster.Patience),
                cluster.AskAsync(0, new Increment(key), TestCluster.Patience),
            }));
            Assert.All(replies, reply => Assert.IsType<Counted>(reply));
            var all = new Transaction([], [.. Keys.Select(key => new Increment(key))], []);
            Assert.IsType<TransactionDone>(await node.Store.AskAsync(all, TestCluster.Patience));
        }
    }

    [Fact]
    public async Task An_actors_requests_stay_in_order()
    {
        await using var cluster = await TestCluster.StartAsync(1, groups: 3, Partitioned);
        await cluster.SettledAsync(0);
        using var inbox = Inbox.Create(cluster.System(0));

        Array.ForEach(Keys, key => cluster[0].Region.Tell(new Put(key, default), inbox.Receiver));
        cluster[0].Region.Tell(new Scan(KeyRange.All), inbox.Receiver);

        foreach (var _ in Keys)
        {
            Assert.IsType<Done>(await inbox.ReceiveAsync(TestCluster.Patience));
        }

        Assert.Equal(Keys.Length, Assert.IsType<Scanned>(await inbox.ReceiveAsync(TestCluster.Patience)).Rows.Length);
    }

    [Fact]
    public async Task A_node_that_stops_answers_what_waits_at_every_partition()
    {
        await using var cluster = await TestCluster.StartAsync(3, groups: 3, Partitioned);
        await cluster.AskUntilDoneAsync(0, new Get(Keys[0]));
        cluster.CutOff(0);
        var waiting = Task.WhenAll(Keys.Select(key => cluster[0].Store.AskAsync(new Get(key), TimeSpan.FromHours(1))));

        await cluster[0].StopAsync();

        Assert.All(await waiting.WaitAsync(TestCluster.Patience), reply => Assert.IsType<Unavailable>(reply));
    }
}
