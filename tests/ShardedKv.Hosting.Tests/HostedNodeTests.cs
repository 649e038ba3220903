using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using ShardedKv.Actors;
using ShardedKv.Actors.Links;
using ShardedKv.Actors.Settings;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;

namespace ShardedKv.Hosting.Tests;

public sealed class HostedNodeTests
{
    private static readonly Key Owner = Key.FromText("owner");

    [Fact]
    public async Task With_a_directory_alone_a_node_serves_and_has_its_name_and_data_at_the_next_start()
    {
        using var folder = new TestFolder();
        string name;

        await using (var host = await TestHost.StartAsync(akka => akka.WithShardedKv(options => options.DataDirectory = folder["data"])))
        {
            await host.HealthyAsync();
            Assert.IsType<Done>(await host.AskAsync(new Put(Owner, "dave"u8.ToArray())));
            name = await NameOf(host);
        }

        await using (var host = await TestHost.StartAsync(akka => akka.WithShardedKv(options => options.DataDirectory = folder["data"])))
        {
            await host.HealthyAsync();
            Assert.Equal("dave"u8.ToArray(), Assert.IsType<Found>(await host.AskAsync(new Get(Owner))).Value.ToArray());
            Assert.Equal(name, await NameOf(host));
        }
    }

    /// <summary>Akka.Remote accepts the messages of other nodes from that moment on.</summary>
    [Fact]
    public async Task The_actor_system_has_the_serializer_of_the_store_before_its_node_starts()
    {
        using var folder = new TestFolder();
        var identifier = 0;

        await using var host = await TestHost.StartAsync(akka => akka
            .WithActors((system, _) => identifier = system.Serialization.FindSerializerFor(new Get(Owner)).Identifier)
            .WithShardedKv(options => options.DataDirectory = folder["data"]));

        Assert.Equal(7301, identifier);
    }

    [Fact]
    public async Task The_health_check_shows_the_verdict_on_the_cluster_and_its_findings()
    {
        using var folder = new TestFolder();
        var network = new LinkNetwork();
        await using var first = await TestHost.StartNodeAsync(network, folder, 1);
        await using var second = await TestHost.StartNodeAsync(network, folder, 2);
        await using (await TestHost.StartNodeAsync(network, folder, 3))
        {
            await first.HealthAsync(entry => Equals(entry.Data.GetValueOrDefault("verdict"), "healthy"));
        }

        var entry = await first.HealthAsync(entry =>
            Equals(entry.Data.GetValueOrDefault("verdict"), "degraded") && entry.Data.ContainsKey("nodes-unreachable"));

        Assert.Matches("1 of 3 .*n1.* n3.*skv drain n3", (string)entry.Data["nodes-unreachable"]);
        Assert.Contains("the cluster is degraded (findings: nodes-unreachable", entry.Description, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Three_hosts_with_the_same_list_are_one_cluster_and_the_first_says_what_it_waits_for()
    {
        using var folder = new TestFolder();
        var network = new LinkNetwork();

        await using var first = await TestHost.StartNodeAsync(network, folder, 1);
        var alone = await first.HealthAsync(
            entry => entry.Description!.Contains("cannot reach", StringComparison.Ordinal));
        await using var second = await TestHost.StartNodeAsync(network, folder, 2);
        await using var third = await TestHost.StartNodeAsync(network, folder, 3);
        await Task.WhenAll(first.HealthyAsync(), second.HealthyAsync(), third.HealthyAsync());

        Assert.Equal(HealthStatus.Unhealthy, alone.Status);
        Assert.Matches("^waiting for .*bootstrap node.*cannot reach n2 at n2:1, n3 at n3:1", alone.Description);
        Assert.IsType<Done>(await first.AskAsync(new Put(Owner, "dave"u8.ToArray())));
        Assert.Equal("dave"u8.ToArray(), Assert.IsType<Found>(await third.AskAsync(new Get(Owner))).Value.ToArray());
    }

    [Fact]
    public async Task A_service_that_starts_before_the_actor_system_is_answered_once_the_store_serves()
    {
        using var folder = new TestFolder();
        await using var host = await TestHost.StartAsync(
            akka => akka.WithShardedKv(options => options.DataDirectory = folder["data"]),
            services => services.AddShardedKvStore().Insert(0, ServiceDescriptor.Singleton<IHostedService, Greeter>()));

        var greeted = await host.Services.GetServices<IHostedService>().OfType<Greeter>().Single().Greeted!;

        Assert.IsType<Done>(greeted);
        Assert.IsType<Found>(await host.AskAsync(new Get(Owner)));
    }

    [Fact]
    public async Task Without_a_store_a_request_is_answered_by_its_deadline_with_the_remedy()
    {
        await using var host = await TestHost.StartAsync(_ => { }, services => services.AddShardedKvStore());

        var reply = await host.Services.GetRequiredService<IKvStore>().AskAsync(new Get(Owner), TimeSpan.FromMilliseconds(50));

        Assert.Contains(
            "call WithShardedKv or WithShardedKvClient in AddAkka",
            Assert.IsType<Unavailable>(reply).Reason, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_node_that_has_ended_is_not_alive_and_says_that_a_new_process_helps()
    {
        using var folder = new TestFolder();
        await using var host = await TestHost.StartAsync(akka => akka.WithShardedKv(options => options.DataDirectory = folder["data"]));
        var before = await host.HealthAsync("sharded-kv-live");

        await ShardedKvExtension.Get(host.System).StopAsync();
        var after = await host.HealthAsync("sharded-kv-live");

        Assert.Equal(HealthStatus.Healthy, before.Status);
        Assert.Equal(HealthStatus.Unhealthy, after.Status);
        Assert.EndsWith("; restart the process", after.Description, StringComparison.Ordinal);
        Assert.Contains("live", after.Tags);
    }

    [Fact]
    public async Task A_setting_that_cannot_be_used_ends_the_start_with_its_name()
    {
        using var folder = new TestFolder();

        var refused = await Assert.ThrowsAnyAsync<Exception>(() => TestHost.StartAsync(akka => akka.WithShardedKv(options =>
        {
            options.DataDirectory = folder["data"];
            options.ReplicationFactor = 12;
        })));

        Assert.Equal("sharded-kv.replication-factor: must be 1 to 9, but is 12", refused.GetBaseException().Message);
        Assert.IsType<SettingsException>(refused.GetBaseException());
    }

    /// <summary>As WithRemoting and WithClustering: what code says goes before HOCON, unless that is added later and in front.</summary>
    [Theory]
    [InlineData("before", HoconAddMode.Append, "code")]
    [InlineData("before", HoconAddMode.Prepend, "code")]
    [InlineData("after", HoconAddMode.Append, "code")]
    [InlineData("after", HoconAddMode.Prepend, "hocon")]
    public async Task Options_go_before_hocon_as_in_all_of_akka_hosting(string order, HoconAddMode mode, string expected)
    {
        using var folder = new TestFolder();
        await using var host = await TestHost.StartAsync(akka =>
        {
            akka = order == "before" ? akka.AddHocon("sharded-kv.node.name = hocon", mode) : akka;
            akka.WithShardedKv(options => (options.NodeName, options.DataDirectory) = ("code", folder["data"]));
            akka = order == "after" ? akka.AddHocon("sharded-kv.node.name = hocon", mode) : akka;
        });

        Assert.Equal(expected, await NameOf(host));
    }

    [Fact]
    public async Task What_options_leave_out_is_as_the_applications_hocon_has_it()
    {
        using var folder = new TestFolder();
        await using var host = await TestHost.StartAsync(akka => akka
            .WithShardedKv(options => options.DataDirectory = folder["data"])
            .AddHocon("sharded-kv { node.name = till, shards = 16 }", HoconAddMode.Append)
            .AddHocon(ShardedKvExtension.DefaultConfig(), HoconAddMode.Append));
        await host.HealthyAsync();

        Assert.Equal("till", await NameOf(host));
        Assert.Equal(16, (await ShardedKvExtension.Get(host.System).StatusAsync(TimeSpan.FromSeconds(1))).Shards.Length);
    }

    private static async Task<string> NameOf(TestHost host) => Assert.Single((await ShardedKvExtension.Get(host.System).StatusAsync(TimeSpan.FromSeconds(1))).Nodes).Name;

    private sealed class Greeter(IKvStore store) : IHostedService
    {
        public Task<KvReply>? Greeted { get; private set; }

        public Task StartAsync(CancellationToken cancellationToken)
        {
            Greeted = store.AskAsync(new Put(Owner, "dave"u8.ToArray()), TestHost.Patience, CancellationToken.None);
            return Task.CompletedTask;
        }

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
