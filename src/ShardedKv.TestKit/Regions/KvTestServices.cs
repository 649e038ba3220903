using Akka.Configuration;
using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using ShardedKv.Actors.AkkaAdapter;
using ShardedKv.Actors.Settings;
using ShardedKv.Core.Requests;
using ShardedKv.Hosting;
using ShardedKv.TestKit.Clusters;

namespace ShardedKv.TestKit;

/// <summary>Runs a whole application in a test, for example with <c>WebApplicationFactory</c>.</summary>
public static class KvTestServices
{
    private const string Alone = $$"""
        {{ClassicTransport.OnFreeLocalPort}}
        akka.remote.flush-wait-on-shutdown = 100ms
        akka.cluster { seed-nodes = [], min-nr-of-members = 1, leader-actions-interval = 100ms }
        akka.cluster { periodic-tasks-initial-delay = 100ms, sharding.distributed-data.durable.keys = [] }
        akka.coordinated-shutdown.exit-clr = off
        sharded-kv {
          node { read-only = off, refuse-writes = off, temporary = off }
          bootstrap { nodes = [], dns-name = "", node-count = "" }
          journal.kind = segmented-log
          links { host = "", port = 0, public-host = "", public-port = auto }
          backup { target = "", restore-on-start = off }
        }
        """;

    private static readonly TimeSpan StartTimeMax = TimeSpan.FromMinutes(1);

    /// <summary>
    /// Gives the application an empty store of its own: a real node, on free ports and in a temporary folder. Shard
    /// regions, singletons and failover work, in a cluster of one member. The host's start waits until the store serves,
    /// and disposing of the host deletes the folder.
    /// </summary>
    /// <remarks>
    /// Call it after the application's own registrations, as <c>ConfigureServices</c> of <c>WebApplicationFactory</c>
    /// does. It overrides the application's addresses, seed nodes, directories, Raft journal and backup target, so the
    /// test cannot reach real data. An application that is a client node gets a node too.
    /// </remarks>
    /// <exception cref="InvalidOperationException">The application has not called <c>AddAkka</c> yet.</exception>
    public static IServiceCollection AddShardedKvTestNode(this IServiceCollection services)
    {
        ArgumentNullException.ThrowIfNull(services);
        var create = services.LastOrDefault(service => service.ServiceType == typeof(AkkaConfigurationBuilder))
            ?.ImplementationFactory
            ?? throw new InvalidOperationException(
                "AddShardedKvTestNode changes the application's actor system, so call it after AddAkka or "
                + "AddShardedKv. With WebApplicationFactory, call it in ConfigureWebHost, inside ConfigureServices.");

        // The folder is created before the actor system, so the host disposes of it afterwards.
        return services
            .AddSingleton<TestFolder>()
            .AddSingleton(provider => ((AkkaConfigurationBuilder)create(provider))
                .AddHocon(SettingsIn(provider.GetRequiredService<TestFolder>().Path), HoconAddMode.Prepend)
                .AddSetup(new TestNode()))
            .AddShardedKvStore()
            .AddHostedService<ServingStore>();
    }

    private static Config SettingsIn(string folder) => ConfigurationFactory.ParseString(Alone)
        .WithText(PathSettings.DataDirectory, Path.Combine(folder, "node"))
        .WithText("sharded-kv.journal.segmented-log.directory", Path.Combine(folder, "log"));

    private sealed class ServingStore(IKvStore store) : IHostedService
    {
        public Task StartAsync(CancellationToken cancellationToken) =>
            store.WaitUntilReadyAsync(StartTimeMax, cancellationToken);

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
