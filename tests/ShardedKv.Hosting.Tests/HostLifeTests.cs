using Akka.Actor;
using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using ShardedKv.Actors.Links;
using ShardedKv.Actors.Settings;

namespace ShardedKv.Hosting.Tests;

/// <summary>When the store starts and stops among the application's own services.</summary>
public sealed class HostLifeTests : IDisposable
{
    private readonly TestFolder _folder = new();

    [Theory]
    [InlineData("service akka store"), InlineData("service store akka"), InlineData("akka service store")]
    [InlineData("store service akka"), InlineData("service both"), InlineData("service both store")]
    public async Task A_service_writes_when_it_starts_and_stops_in_any_order_of_registration(string order)
    {
        using (var host = Build(order))
        {
            await host.StartAsync();
            await host.StopAsync();
            Assert.True(host.Services.GetRequiredService<ActorSystem>().WhenTerminated.IsCompleted);
        }

        using var next = Build("both");
        await next.StartAsync();
        var store = next.Services.GetRequiredService<KvStore>();
        Assert.Equal(("started", "stopped"), (await store.GetAsync<string>("start"), await store.GetAsync<string>("stop")));
        await next.StopAsync();
    }

    [Fact]
    public async Task A_host_that_is_stopped_twice_at_once_keeps_its_store_for_both()
    {
        using var host = Build("slow both");
        await host.StartAsync();

        await Task.WhenAll(host.StopAsync(), host.StopAsync());

        Assert.True(host.Services.GetRequiredService<ActorSystem>().WhenTerminated.IsCompleted);
    }

    [Fact]
    public async Task A_running_host_is_told_how_to_wait_for_a_cluster_that_forms()
    {
        var network = new LinkNetwork();
        await using var host = await TestHost.StartNodeAsync(network, _folder, node: 1);
        var store = host.Services.GetRequiredService<KvStore>().WithTimeout(TimeSpan.FromMilliseconds(500));

        var failure = await Assert.ThrowsAsync<KvUnavailableException>(() => store.PutAsync("seed", "apple"));

        Assert.Contains("first call WaitUntilReadyAsync", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Instances_seed_the_same_value_although_their_cluster_takes_longer_to_form_than_the_timeout()
    {
        var (network, timeout, added) = (new LinkNetwork(), TimeSpan.FromSeconds(5), 0);
        var agents = new KvCollection<string>("agents");

        var hosts = await Task.WhenAll(Enumerable.Range(1, 3).Select(async node =>
        {
            await Task.Delay(node == 3 ? timeout * 1.5 : TimeSpan.Zero);
            return await TestHost.StartNodeAsync(network, _folder, node, SeedAsync);
        }));

        await Task.WhenAll(hosts.Select(host => host.DisposeAsync().AsTask()));
        Assert.Equal(1, added);

        async Task SeedAsync(IServiceProvider services) => Interlocked.Add(
            ref added,
            await agents.TryAddAsync(services.GetRequiredService<KvStore>().WithTimeout(timeout), "ann", "Ann") ? 1 : 0);
    }

    [Fact]
    public async Task Data_is_seeded_before_the_host_starts()
    {
        using var host = Build("both");
        var store = host.Services.GetRequiredService<KvStore>();

        await store.WaitUntilReadyAsync(TestHost.Patience);
        await store.PutAsync("seed", "apple");
        await host.StartAsync();

        Assert.Equal("apple", await store.GetAsync<string>("seed"));
        await host.StopAsync();
    }

    [Fact]
    public async Task A_seeder_and_then_the_host_are_told_of_a_wrong_setting()
    {
        using var host = Build("both", options => options.Settings["raft.tick"] = "soon");

        var refusal = await Assert.ThrowsAsync<SettingsException>(
            () => host.Services.GetRequiredService<KvStore>().PutAsync("seed", "apple"));

        Assert.Contains("raft.tick", refusal.Message, StringComparison.Ordinal);
        await Assert.ThrowsAsync<SettingsException>(() => host.StartAsync());
    }

    [Theory]
    [InlineData("store own"), InlineData("own store")]
    public async Task An_application_keeps_its_own_service_for_the_actor_system(string order)
    {
        using var host = Build(order);

        await host.StartAsync();
        await host.Services.GetRequiredService<KvStore>().PutAsync("seed", "apple");

        Assert.True(host.Services.GetServices<IHostedService>().OfType<OwnService>().Single().HasStarted);
        await host.StopAsync();
    }

    [Fact]
    public async Task An_empty_store_takes_less_than_5_MiB_of_disk()
    {
        using var host = Build("both");
        await host.StartAsync();
        await host.Services.GetRequiredService<KvStore>().PutAsync("seed", "apple");
        await host.StopAsync();

        var files = new DirectoryInfo(_folder.Path).EnumerateFiles("*", SearchOption.AllDirectories);
        Assert.InRange(files.Sum(file => file.Length), 1, 5 << 20);
    }

    public void Dispose() => _folder.Dispose();

    private IHost Build(string order, Action<ShardedKvOptions>? change = null)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        foreach (var step in order.Split(' '))
        {
            _ = step switch
            {
                "service" => builder.Services.AddHostedService<Writer>(),
                "slow" => builder.Services.AddHostedService<SlowWriter>(),
                "store" => builder.Services.AddShardedKvStore(),
                "akka" => builder.Services.AddAkka("shop", akka => Quiet(akka.WithShardedKv(Configure))),
                "own" => builder.Services.AddAkka<OwnService>("shop", (akka, _) => Quiet(akka.WithShardedKv(Configure))),
                _ => builder.Services.AddShardedKv("shop", Configure, Quiet),
            };
        }

        return builder.Build();

        static void Quiet(AkkaConfigurationBuilder akka) =>
            akka.AddHocon("akka { loglevel = OFF, stdout-loglevel = OFF }", HoconAddMode.Prepend);

        void Configure(ShardedKvOptions options)
        {
            options.DataDirectory = _folder["data"];
            change?.Invoke(options);
        }
    }

    private sealed class Writer(KvStore store, IRequiredActor<ShardedKvRegion> region) : IHostedService
    {
        public async Task StartAsync(CancellationToken cancellationToken)
        {
            await region.GetAsync(cancellationToken).WaitAsync(TestHost.Patience, cancellationToken);
            await store.PutAsync("start", "started", cancellation: cancellationToken);
        }

        public Task StopAsync(CancellationToken cancellationToken) =>
            store.PutAsync("stop", "stopped", cancellation: cancellationToken);
    }

    /// <summary>Its second stop writes well after the first one has returned.</summary>
    private sealed class SlowWriter(KvStore store) : IHostedService
    {
        private readonly TaskCompletionSource _second = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private int _stops;

        public Task StartAsync(CancellationToken cancellationToken) =>
            store.WaitUntilReadyAsync(TestHost.Patience, cancellationToken);

        public async Task StopAsync(CancellationToken cancellationToken)
        {
            if (Interlocked.Increment(ref _stops) == 1)
            {
                await _second.Task;
                return;
            }

            _second.SetResult();
            await Task.Delay(TimeSpan.FromSeconds(1), cancellationToken);
            await store.PutAsync("stop", "stopped", cancellation: cancellationToken);
        }
    }

    private sealed class OwnService(
        AkkaConfigurationBuilder builder, IServiceProvider services, ILogger<AkkaHostedService> logger)
        : AkkaHostedService(builder, services, logger, applicationLifetime: null)
    {
        public bool HasStarted { get; private set; }

        public override async Task StartAsync(CancellationToken cancellationToken)
        {
            await base.StartAsync(cancellationToken);
            HasStarted = true;
        }
    }
}
