using Akka.Actor;
using ShardedKv.Actors.Settings;
using ShardedKv.Actors.Status;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;

namespace ShardedKv.Actors.Tests.Clients;

public sealed class ClientNodeTests
{
    private static readonly Key _key = Key.FromText("cart/1");

    /// <summary>Over Akka.Remote, which introduces, and links over TCP: a value of 1 MiB would not pass Akka.Remote's frames.</summary>
    [Fact]
    public async Task A_client_that_knows_one_nodes_address_writes_and_reads_the_largest_value_and_is_no_member()
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 3, remoting: true);
        using var shop = ActorSystem.Create("kv", """
            akka { loglevel = ERROR, actor.provider = remote, remote.dot-netty.tcp { hostname = "127.0.0.1", port = 0 } }
            """);
        var known = (await cluster[0].MetaAsync())!.Nodes.Values.First();
        var client = ShardedKvClientNode.Get(shop, new ShardedKvClientOptions { Nodes = [known.Address] });
        await TestCluster.UntilAsync(async () => await client.HealthAsync() is NodeHealth.Serving);
        var value = new byte[1 << 20];
        Random.Shared.NextBytes(value);

        Assert.IsType<Done>(await client.Store.AskAsync(new Put(_key, value)));

        Assert.Equal(value, Assert.IsType<Found>(await client.Region.Ask<KvReply>(new Get(_key), TestCluster.Patience)).Value);
        Assert.Equal(16, client.Placement.Shards.Length);
        var status = await cluster[0].StatusAsync(TimeSpan.FromSeconds(2));
        Assert.Equal(["n1", "n2", "n3"], status.Nodes.Select(node => node.Name));
        Assert.Equal(3, (await cluster[0].MetaAsync())!.Nodes.Count);
        await shop.Terminate();
    }

    [Fact]
    public async Task A_clients_requests_count_for_their_shard_and_among_the_busiest_keys()
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 3);
        var client = await cluster.ClientAsync();

        await TestCluster.UntilAsync(async () =>
        {
            await client.Store.AskAsync(new Get(_key));
            var status = await cluster[1].StatusAsync(TimeSpan.FromSeconds(2));
            var (keys, _) = await cluster[2].Inspector.HotKeysAsync(KeyRange.All, CancellationToken.None);
            var shard = client.Placement.Find(_key)?.Shard.Value;
            return status.Shards.Any(row => row.Load is not null && row.Shard == shard)
                && keys.Any(hot => Key.Of(hot.Key) == _key);
        });
    }

    [Fact]
    public async Task A_client_goes_on_with_other_nodes_when_the_leader_of_its_key_stops_and_hears_who_leads_then()
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 3);
        var client = await cluster.ClientAsync();
        Assert.IsType<Done>(await client.Store.AskAsync(new Put(_key, "1"u8.ToArray())));
        await TestCluster.UntilAsync(() => Task.FromResult(client.Placement.Find(_key)?.Leader is not null));
        var led = client.Placement.Find(_key)!.Leader!.Node;

        await cluster.StopAsync(led.Value[1] - '1');

        Assert.IsType<Done>(await client.Store.AskAsync(new Append(_key, "2"u8.ToArray())));
        Assert.Equal("12"u8.ToArray(), Assert.IsType<Found>(await client.Store.AskAsync(new Get(_key))).Value.ToArray());
        await TestCluster.UntilAsync(() => Task.FromResult(client.Placement.Find(_key)!.Leader!.Node != led));
    }

    [Fact]
    public async Task Who_cannot_be_a_client_is_told_why()
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 1);
        using var local = ActorSystem.Create("kv", "akka.loglevel = OFF");

        Assert.Contains("ShardedKvExtension.Get", Assert.Throws<InvalidOperationException>(() => ShardedKvClientNode.Get(cluster.System(0))).Message, StringComparison.Ordinal);
        using var remote = ActorSystem.Create("kv", "akka { loglevel = OFF, actor.provider = remote, remote.dot-netty.tcp { hostname = \"127.0.0.1\", port = 0 } }");
        Assert.Equal("sharded-kv.bootstrap.nodes", Assert.Throws<SettingsException>(() => ShardedKvClientNode.Get(remote)).Path);
        Assert.Equal("akka.actor.provider", Assert.Throws<SettingsException>(() => ShardedKvClientNode.Get(local)).Path);
    }

    [Fact]
    public async Task A_client_that_finds_nobody_or_has_stopped_says_so()
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 1);
        var client = await cluster.ClientAsync();
        await cluster.StopAsync(0);
        await TestCluster.UntilAsync(async () => await client.HealthAsync() is NodeHealth.NotServing);

        Assert.StartsWith("none of the store's nodes answers (n1)", Assert.IsType<NodeHealth.NotServing>(await client.HealthAsync()).Reason, StringComparison.Ordinal);

        await client.StopAsync();
        Assert.Equal(new Unavailable("this client of the store has stopped"), await client.Store.AskAsync(new Get(_key)));
    }
}
