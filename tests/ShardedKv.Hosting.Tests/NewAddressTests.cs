using System.Collections.Concurrent;
using System.Text.Json;
using Akka.Actor;
using Akka.Discovery;
using Akka.Hosting;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Testing.Processes;

namespace ShardedKv.Hosting.Tests;

/// <summary>All nodes return at new addresses, and discovery only tells them so long after their start.</summary>
[Trait("Category", "Long")]
public sealed class NewAddressTests : IAsyncLifetime
{
    private const string Quick = """
        akka.loglevel = OFF
        akka.remote.retry-gate-closed-for = 200ms
        akka.remote.dot-netty.tcp.hostname = "127.0.0.1"
        akka.cluster { roles = [store], gossip-interval = 100ms, leader-actions-interval = 100ms }
        akka.coordinated-shutdown.phases { cluster-leave.timeout = 100ms, cluster-exiting.timeout = 100ms }
        akka.discovery.method = test
        akka.discovery.test.class = "ShardedKv.Hosting.Tests.NewAddressTests+Directory, ShardedKv.Hosting.Tests"

        """;

    private static readonly Key Owner = Key.FromText("owner");

    private readonly TestFolder _folder = new();
    private readonly List<TestHost> _running = [];

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        await StopAsync([.. _running]);
        _folder.Dispose();
    }

    [Fact]
    public async Task Nodes_and_a_client_find_each_other_after_stale_answers_of_discovery()
    {
        var service = $"shop-{Guid.NewGuid():N}";
        var bootstrap = KvBootstrap.FromDiscovery(service, nodes: 3);
        var ports = Directory.Services[service] = NewPorts();
        var nodes = await StartAsync(ports, "remote", bootstrap);
        var client = await TestHost.StartAsync(akka => akka
            .AddHocon(Quick + "akka.actor.provider = remote\nakka.remote.dot-netty.tcp.port = 0", HoconAddMode.Prepend)
            .WithShardedKvClient(bootstrap));
        _running.Add(client);
        await Task.WhenAll(_running.Select(host => host.HealthyAsync()));
        Assert.IsType<Done>(await client.AskAsync(new Put(Owner, "dave"u8.ToArray())));
        await StopAsync(nodes);

        ports = NewPorts();
        nodes = await StartAsync(ports, "remote", bootstrap);
        await LackLeadersAsync(nodes);
        Directory.Services[service] = ports;

        await Task.WhenAll(_running.Select(host => host.HealthyAsync()));
        Assert.Equal("dave"u8.ToArray(), Assert.IsType<Found>(await client.AskAsync(new Get(Owner))).Value.ToArray());
    }

    [Fact]
    public async Task Nodes_find_each_other_when_akka_cluster_forms_late()
    {
        var bootstrap = KvBootstrap.FromCluster(nodes: 3, role: "store");
        var nodes = await StartAsync(NewPorts(), "cluster", bootstrap);
        await JoinAsync(nodes);
        Assert.IsType<Done>(await nodes[0].AskAsync(new Put(Owner, "dave"u8.ToArray())));
        await StopAsync(nodes);

        nodes = await StartAsync(NewPorts(), "cluster", bootstrap);
        await LackLeadersAsync(nodes);
        await JoinAsync(nodes);

        Assert.Equal("dave"u8.ToArray(), Assert.IsType<Found>(await nodes[1].AskAsync(new Get(Owner))).Value.ToArray());
    }

    [Fact]
    public async Task Nodes_find_each_other_when_some_get_addresses_that_others_had()
    {
        var service = $"shop-{Guid.NewGuid():N}";
        var bootstrap = KvBootstrap.FromDiscovery(service, nodes: 3);
        var ports = Directory.Services[service] = NewPorts();
        var nodes = await StartAsync(ports, "remote", bootstrap);
        await Task.WhenAll(nodes.Select(node => node.HealthyAsync()));
        Assert.IsType<Done>(await nodes[0].AskAsync(new Put(Owner, "dave"u8.ToArray())));
        await StopAsync(nodes);

        nodes = await StartAsync([ports[1], ports[2], NewPorts()[0]], "remote", bootstrap);

        await Task.WhenAll(nodes.Select(node => node.HealthyAsync()));
        Assert.Equal("dave"u8.ToArray(), Assert.IsType<Found>(await nodes[2].AskAsync(new Get(Owner))).Value.ToArray());
    }

    [Fact]
    public async Task A_joiner_whose_only_contact_has_stopped_names_it_and_joins_through_any_other_member()
    {
        var service = $"shop-{Guid.NewGuid():N}";
        var bootstrap = KvBootstrap.FromDiscovery(service, nodes: 1);
        var ports = NewPorts();
        Directory.Services[service] = [ports[0]];
        var member = (await StartAsync([ports[0]], "remote", bootstrap))[0];
        await member.HealthyAsync();
        Assert.IsType<Done>(await member.AskAsync(new Put(Owner, "dave"u8.ToArray())));

        // The contact answers one greeting, and has no node behind it.
        Directory.Services[service] = [ports[1]];
        var contact = await TestHost.StartAsync(akka => akka
            .AddHocon(
                Quick + $"akka.actor.provider = remote\nakka.remote.dot-netty.tcp.port = {ports[1]}",
                HoconAddMode.Prepend)
            .WithActors((system, _) => ((ExtendedActorSystem)system).SystemActorOf(
                Props.Create(() => new StoppingContact(ports[1])), "sharded-kv-gathering")));
        _running.Add(contact);
        var joiner = (await StartAsync([ports[2]], "remote", bootstrap, firstFolder: 1))[0];
        var unreached = $"cannot reach gone at 127.0.0.1:{ports[1]}";
        await joiner.HealthAsync(entry => entry.Description!.Contains(unreached, StringComparison.Ordinal));
        Directory.Services[service] = [ports[0]];

        await joiner.HealthAsync(entry => entry.Status != HealthStatus.Unhealthy);
        Assert.IsType<Found>(await joiner.AskAsync(new Get(Owner)));
    }

    private static int[] NewPorts() => [.. Enumerable.Range(FreePorts.Blocks(3).Remote, 3)];

    /// <summary>The nodes have stopped waiting for each other, and run with the addresses that they remember.</summary>
    private static async Task LackLeadersAsync(TestHost[] nodes) => await Task.WhenAll(nodes.Select(
        node => node.HealthAsync(entry => entry.Description!.Contains("no leader", StringComparison.Ordinal))));

    private static Task JoinAsync(TestHost[] nodes)
    {
        var seed = Akka.Cluster.Cluster.Get(nodes[0].System).SelfAddress;
        Array.ForEach(nodes, node => Akka.Cluster.Cluster.Get(node.System).Join(seed));
        return Task.WhenAll(nodes.Select(node => node.HealthyAsync()));
    }

    private async Task<TestHost[]> StartAsync(int[] ports, string provider, KvBootstrap bootstrap, int firstFolder = 0)
    {
        var nodes = await Task.WhenAll(ports.Select((port, at) => TestHost.StartAsync(akka => akka
            .AddHocon(
                Quick + $"akka.actor.provider = {provider}\nakka.remote.dot-netty.tcp.port = {port}",
                HoconAddMode.Prepend)
            .WithShardedKv(options => (options.DataDirectory, options.Bootstrap, options.Groups) =
                (_folder[$"{firstFolder + at}"], bootstrap, 1)))));
        _running.AddRange(nodes);
        return nodes;
    }

    private Task StopAsync(TestHost[] hosts)
    {
        _running.RemoveAll(hosts.Contains);
        return Task.WhenAll(hosts.Select(host => host.DisposeAsync().AsTask()));
    }

    private sealed class StoppingContact(int port) : UntypedActor
    {
        protected override void OnReceive(object message)
        {
            var self = new
            {
                Name = new { Value = "gone" },
                Incarnation = new { Value = Guid.Empty },
                Address = $"127.0.0.1:{port}",
            };
            var node = JsonSerializer.Serialize(self);
            Sender.Tell($$"""
                { "From": {{node}},
                  "Letter": { "$type": "greeting", "Total": 1, "Cluster": [{{node}}], "IsAnswer": true } }
                """);
            Context.Stop(Self);
        }
    }

    /// <summary>A discovery method that answers with the loopback ports that a test has entered.</summary>
    public sealed class Directory : ServiceDiscovery
    {
        public Directory(ExtendedActorSystem system) => ArgumentNullException.ThrowIfNull(system);

        public static ConcurrentDictionary<string, int[]> Services { get; } = new();

        public override Task<Resolved> Lookup(Lookup lookup, TimeSpan resolveTimeout) => Task.FromResult(new Resolved(
            lookup.ServiceName, Services[lookup.ServiceName].Select(port => new ResolvedTarget("127.0.0.1", port))));
    }
}
