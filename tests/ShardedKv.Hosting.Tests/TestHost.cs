using Akka.Actor;
using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using ShardedKv.Actors.Links;
using ShardedKv.Core.Requests;

namespace ShardedKv.Hosting.Tests;

/// <summary>An application with a host, as its author would write it. No host has a port unless its test gives it one.</summary>
internal sealed class TestHost : IAsyncDisposable
{
    /// <summary>A bound against hanging, not a measure.</summary>
    public static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    private readonly IHost _host;

    private TestHost(IHost host) => _host = host;

    public ActorSystem System => _host.Services.GetRequiredService<ActorSystem>();

    public IServiceProvider Services => _host.Services;

    /// <param name="seed">Runs between building the host and starting it.</param>
    public static async Task<TestHost> StartAsync(
        Action<AkkaConfigurationBuilder> akka, Action<IServiceCollection>? services = null, string? contentRoot = null,
        Func<IServiceProvider, Task>? seed = null)
    {
        var builder = Host.CreateEmptyApplicationBuilder(
            new HostApplicationBuilderSettings { ApplicationName = "shop", ContentRootPath = contentRoot });
        builder.Logging.ClearProviders();
        builder.Services.AddHealthChecks();
        builder.Services.AddAkka("shop", settings =>
        {
            settings.AddHocon("akka.loglevel = ERROR\nakka.stdout-loglevel = OFF", HoconAddMode.Append);
            akka(settings);
        });
        services?.Invoke(builder.Services);
        var host = new TestHost(builder.Build());
        try
        {
            await (seed?.Invoke(host.Services) ?? Task.CompletedTask);
            await host._host.StartAsync();
            return host;
        }
        catch
        {
            await host.DisposeAsync();
            throw;
        }
    }

    /// <summary>One of several nodes in this process: n1, n2 and so on, of which the first three begin the cluster.</summary>
    public static Task<TestHost> StartNodeAsync(
        LinkNetwork network, TestFolder folder, int node, Func<IServiceProvider, Task>? seed = null) => StartAsync(
        akka => akka
            .AddSetup(network.NodeSetup($"n{node}:1"))
            .WithShardedKv(options =>
            {
                options.NodeName = $"n{node}";
                options.DataDirectory = folder[$"n{node}"];
                options.Bootstrap = KvBootstrap.Nodes("n1@n1:1", "n2@n2:1", "n3@n3:1");
                options.Groups = 2;
                options.Settings["journal.segmented-log.segment-bytes"] = "8MiB";
                options.Settings["journal.segmented-log.write-bytes-max"] = "4MiB";
            }),
        services => services.AddShardedKvStore(),
        seed: seed);

    /// <summary>Asks the region as an actor would that has it injected.</summary>
    public async Task<KvReply> AskAsync(KvRequest request) =>
        await (await _host.Services.GetRequiredService<IRequiredActor<ShardedKvRegion>>().GetAsync()).Ask<KvReply>(request, Patience);

    public async Task<HealthReportEntry> HealthAsync(string check = "sharded-kv") =>
        (await _host.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync(registration => registration.Name == check)).Entries[check];

    /// <summary>Ends when the application's own health check says so.</summary>
    public async Task HealthyAsync() => await HealthAsync(entry => entry.Status == HealthStatus.Healthy);

    /// <summary>Waits until the application's own health check says what is wanted.</summary>
    public async Task<HealthReportEntry> HealthAsync(Func<HealthReportEntry, bool> isWanted)
    {
        using var patience = new CancellationTokenSource(Patience);
        while (true)
        {
            var entry = await HealthAsync();
            if (isWanted(entry))
            {
                return entry;
            }

            Assert.False(patience.IsCancellationRequested, $"{entry.Status} after {Patience}: {entry.Description}");
            await Task.Delay(TimeSpan.FromMilliseconds(50));
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _host.StopAsync();
        _host.Dispose();
    }
}
