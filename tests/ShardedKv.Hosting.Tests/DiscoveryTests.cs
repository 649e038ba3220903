using System.Net;
using System.Net.Sockets;
using Akka.Actor;
using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;
using ShardedKv.Actors;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Operations;
using ShardedKv.Core.Requests;

namespace ShardedKv.Hosting.Tests;

public sealed class DiscoveryTests
{
    private const string Loopback = "akka.remote.dot-netty.tcp { hostname = \"127.0.0.1\", port = 0 }\n";

    private static readonly Key Owner = Key.FromText("owner");
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    [Fact]
    public async Task Members_with_the_role_found_one_cluster_a_later_one_joins_it_and_one_without_the_role_asks_it()
    {
        using var folder = new TestFolder();
        Address? seed = null;
        async Task<TestHost> StartAsync(int node, bool isReadOnly = false)
        {
            var host = await TestHost.StartAsync(akka => akka
                .AddHocon(Loopback + """
                    akka.actor.provider = cluster
                    akka.cluster.roles = [store]
                    akka.cluster.gossip-interval = 100ms
                    akka.cluster.leader-actions-interval = 100ms
                    akka.cluster.split-brain-resolver.keep-majority.role = store
                    """, HoconAddMode.Prepend)
                .WithShardedKv(options =>
                {
                    options.DataDirectory = folder[$"{node}"];
                    options.Bootstrap = KvBootstrap.FromCluster(nodes: 3, role: "store");
                    options.ReadOnly = isReadOnly;
                }));
            var cluster = Akka.Cluster.Cluster.Get(host.System);
            cluster.Join(seed ??= cluster.SelfAddress);
            return host;
        }

        await using var first = await StartAsync(1);
        var alone = await first.HealthAsync();
        await using var reader = await StartAsync(5, isReadOnly: true);
        await using var second = await StartAsync(2);
        await using var third = await StartAsync(3);
        await Task.WhenAll(first.HealthyAsync(), second.HealthyAsync(), third.HealthyAsync(), reader.HealthyAsync());
        Assert.IsType<Done>(await first.AskAsync(new Put(Owner, "dave"u8.ToArray())));
        await using var late = await StartAsync(4);
        await using var web = await TestHost.StartAsync(akka => akka
            .AddHocon(Loopback + "akka.actor.provider = cluster\nakka.cluster.gossip-interval = 100ms\nakka.cluster.leader-actions-interval = 100ms", HoconAddMode.Prepend)
            .WithShardedKvClient(KvBootstrap.FromCluster(nodes: 3, role: "store")), services => services.AddShardedKvStore());
        Akka.Cluster.Cluster.Get(web.System).Join(seed!);
        await Task.WhenAll(late.HealthyAsync(), web.HealthyAsync());

        Assert.Matches("^waiting for (the first result|more nodes)", alone.Description);
        Assert.Equal("dave"u8.ToArray(), Assert.IsType<Found>(await late.AskAsync(new Get(Owner))).Value.ToArray());
        Assert.Equal(await ClusterOf(first), await ClusterOf(late));
        Assert.Equal(await ClusterOf(first), await ClusterOf(reader));
        Assert.IsType<Found>(await web.Services.GetRequiredService<IKvStore>().AskAsync(new Get(Owner)));
    }

    [Fact]
    public async Task Seeds_find_each_other_before_akka_cluster_has_made_them_members()
    {
        using var folder = new TestFolder();
        var ports = FreePorts(2);

        // Each waits for the other to begin, so neither becomes a member.
        var hosts = await Task.WhenAll(ports.Select((port, node) => TestHost.StartAsync(akka => akka
            .AddHocon($$"""
                akka.actor.provider = cluster
                akka.remote.dot-netty.tcp { hostname = "127.0.0.1", port = {{port}} }
                akka.cluster.seed-nodes = ["akka.tcp://shop@127.0.0.1:{{ports[1 - node]}}"]
                """, HoconAddMode.Prepend)
            .WithShardedKv(options =>
            {
                options.DataDirectory = folder[$"{node}"];
                options.Bootstrap = KvBootstrap.FromCluster(nodes: 2);
            }))));
        await Task.WhenAll(hosts.Select(host => host.HealthyAsync()));

        Assert.IsType<Done>(await hosts[1].AskAsync(new Put(Owner, "dave"u8.ToArray())));
        Assert.All(hosts, host => Assert.Empty(Akka.Cluster.Cluster.Get(host.System).State.Members));
        await Task.WhenAll(hosts.Select(host => host.DisposeAsync().AsTask()));
    }

    [Fact]
    public async Task What_akka_discovery_finds_is_one_cluster_also_when_all_nodes_come_back_at_other_addresses()
    {
        using var folder = new TestFolder();
        async Task<TestHost[]> StartAsync()
        {
            var ports = FreePorts(2);
            return await Task.WhenAll(ports.Select((port, node) => TestHost.StartAsync(akka => akka
                .AddHocon($$"""
                    akka.actor.provider = remote
                    akka.remote.dot-netty.tcp { hostname = "127.0.0.1", port = {{port}} }
                    akka.discovery.method = config
                    akka.discovery.config.services.shop.endpoints = ["127.0.0.1:{{ports[0]}}", "127.0.0.1:{{ports[1]}}"]
                    """, HoconAddMode.Prepend)
                .WithShardedKv(options =>
                {
                    options.DataDirectory = folder[$"{node}"];
                    options.Bootstrap = KvBootstrap.FromDiscovery("shop", nodes: 2);
                }))));
        }

        var hosts = await StartAsync();
        await Task.WhenAll(hosts.Select(host => host.HealthyAsync()));
        Assert.IsType<Done>(await hosts[0].AskAsync(new Put(Owner, "dave"u8.ToArray())));
        await Task.WhenAll(hosts.Select(host => host.DisposeAsync().AsTask()));

        hosts = await StartAsync();
        await Task.WhenAll(hosts.Select(host => host.HealthyAsync()));
        Assert.Equal("dave"u8.ToArray(), Assert.IsType<Found>(await hosts[1].AskAsync(new Get(Owner))).Value.ToArray());
        await Task.WhenAll(hosts.Select(host => host.DisposeAsync().AsTask()));
    }

    [Theory, InlineData(false), InlineData(true), Trait("Category", "Long")]
    public async Task An_emptied_voter_with_a_new_name_and_address_stops_when_it_finds_its_standby(bool fromCluster)
    {
        using var folder = new TestFolder();
        var ports = FreePorts(3);
        Task<TestHost> StartAsync(int node, params int[] listed) => TestHost.StartAsync(akka => akka
            .AddHocon($$"""
                akka.actor.provider = {{(fromCluster ? "cluster" : "remote")}}
                akka.remote.dot-netty.tcp { hostname = "127.0.0.1", port = {{ports[node]}} }
                akka.cluster.seed-nodes = ["akka.tcp://shop@127.0.0.1:{{ports[listed[0]]}}"]
                akka.discovery.method = config
                akka.discovery.config.services.shop.endpoints = [
                  {{string.Join(", ", listed.Select(one => $"\"127.0.0.1:{ports[one]}\""))}}
                ]
                """, HoconAddMode.Prepend)
            .WithShardedKv(options =>
            {
                options.DataDirectory = folder[$"{node}"];
                options.Bootstrap =
                    fromCluster ? KvBootstrap.FromCluster(nodes: 1) : KvBootstrap.FromDiscovery("shop", nodes: 1);
            }));

        await using (var voter = await StartAsync(0, 0))
        {
            await voter.HealthyAsync();
            Assert.IsType<Done>(await voter.AskAsync(new Put(Owner, "dave"u8.ToArray())));
            await using var second = await StartAsync(1, 0, 1);
            await second.HealthyAsync();
        }

        await using (var alone = await StartAsync(2, 2))
        {
            await alone.HealthyAsync();
            Assert.IsType<Done>(await alone.AskAsync(new Put(Owner, "erin"u8.ToArray())));
        }

        await using var empty = await StartAsync(2, 2, 1);
        await using var standby = await StartAsync(1, 2, 1);

        await Task.WhenAll(NamesRecoveryAsync(empty), NamesRecoveryAsync(standby));
        Assert.IsType<Unavailable>(await empty.AskAsync(new Get(Owner)));
        var cluster = ShardedKvExtension.Get(standby.System).Operator;
        var planned = Assert.IsType<RecoveryAnswer.Planned>(await cluster.PlanRecoveryAsync(Patience));
        Assert.IsType<RecoveryAnswer.Recovered>(await cluster.RecoverAsync(planned.Plan, Patience));
        var found = Assert.IsType<Found>(await standby.AskAsync(new Get(Owner)));
        Assert.Equal("dave"u8.ToArray(), found.Value.ToArray());
    }

    private static async Task NamesRecoveryAsync(TestHost host)
    {
        using var patience = new CancellationTokenSource(Patience);
        while (await host.HealthAsync() is var health
            && health.Description?.Contains("skv recover", StringComparison.Ordinal) != true)
        {
            Assert.False(patience.IsCancellationRequested, health.Description);
            await Task.Delay(100);
        }
    }

    private static async Task<Guid?> ClusterOf(TestHost host) => (await ShardedKvExtension.Get(host.System).StatusAsync(TimeSpan.FromSeconds(1))).Cluster;

    private static int[] FreePorts(int count)
    {
        var listeners = Enumerable.Range(0, count).Select(_ => new TcpListener(IPAddress.Loopback, 0)).ToArray();
        Array.ForEach(listeners, listener => listener.Start());
        var ports = listeners.Select(listener => ((IPEndPoint)listener.LocalEndpoint).Port).ToArray();
        Array.ForEach(listeners, listener => listener.Stop());
        return ports;
    }
}
