using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using ShardedKv.Hosting;
using ShardedKv.Persistence;

namespace ShardedKv.EndToEnd.Benchmarks.Journals;

/// <summary>One of the three processes that embed the store for <see cref="JournalComparison"/>.</summary>
internal static class JournalNode
{
    public const string Command = "journal-node";
    public const string SystemName = "journals";
    public const int Nodes = 3;

    /// <summary>The environment variable that sets the size of the stores' cache.</summary>
    public const string CacheVariable = "PEERS_CACHE";

    /// <summary>The environment variable that replaces <see cref="Nodes"/>.</summary>
    public const string NodesVariable = "PEERS_NODES";

    /// <param name="node">From 1.</param>
    public static async Task<IHost> StartAsync(int node, string folder, int firstPort, string hocon)
    {
        var nodes = int.TryParse(Environment.GetEnvironmentVariable(NodesVariable), out var count) ? count : Nodes;
        var host = new HostBuilder().ConfigureServices(services => services.AddAkka(SystemName, akka => akka
            .AddHocon(
                $$"""
                akka {
                  loglevel = WARNING
                  actor.provider = remote
                  remote.dot-netty.tcp { hostname = "127.0.0.1", port = {{firstPort + node - 1}} }
                }
                sharded-kv.store.node-cache-bytes-max = {{Environment.GetEnvironmentVariable(CacheVariable) ?? "auto"}}
                {{hocon}}
                """,
                HoconAddMode.Prepend)
            .WithShardedKv(options =>
            {
                options.NodeName = $"n{node}";
                options.DataDirectory = Path.Combine(folder, $"n{node}");
                options.Bootstrap = KvBootstrap.Nodes(
                    Enumerable.Range(1, nodes).Select(other => $"n{other}@127.0.0.1:{firstPort + other - 1}"));
            })
            .WithShardedKvPersistence())).Build();
        await host.StartAsync();
        return host;
    }

    /// <summary>Runs a node until its standard input closes.</summary>
    public static async Task RunAsync(int node, string folder, int firstPort, string hocon)
    {
        using var host = await StartAsync(node, folder, firstPort, hocon);
        await Console.In.ReadToEndAsync();
        Environment.Exit(0);
    }
}
