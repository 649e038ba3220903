using Akka.Actor;
using Akka.Cluster;
using Akka.Cluster.Hosting;
using Akka.Hosting;
using Akka.Remote.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using ShardedKv.Core.Requests;
using ShardedKv.Hosting;

namespace ShardedKv.Cluster.Tests;

/// <summary>An application that is a member of Akka.Cluster: the store's only node, or a client of that node.</summary>
internal sealed class TestMember(IHost host, DirectoryInfo? folder) : IAsyncDisposable
{
    /// <summary>A limit against hanging, not a measure.</summary>
    public static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    public ActorSystem System => host.Services.GetRequiredService<ActorSystem>();

    public Akka.Cluster.Cluster Cluster => Akka.Cluster.Cluster.Get(System);

    public IKvStore Store => host.Services.GetRequiredService<IKvStore>();

    public string DataDirectory => folder!.FullName;

    /// <param name="prepare">Fills the node's data directory.</param>
    public static Task<TestMember> StartNodeAsync(Action<AkkaConfigurationBuilder> configure, Action<string>? prepare = null)
    {
        var folder = Directory.CreateTempSubdirectory("skv-member-");
        prepare?.Invoke(folder.FullName);
        return StartAsync(folder, seed: null, akka => configure(akka.WithShardedKv(options =>
        {
            (options.NodeName, options.DataDirectory, options.Bootstrap) = ("n1", folder.FullName, KvBootstrap.FromCluster(nodes: 1));
            options.Groups = 1;
            options.Settings["journal.segmented-log.segment-bytes"] = "8MiB";
            options.Settings["journal.segmented-log.write-bytes-max"] = "4MiB";
        })));
    }

    public static async Task UntilAsync(Func<Task<bool>> isTrue)
    {
        using var patience = new CancellationTokenSource(Patience);
        while (!await isTrue())
        {
            await Task.Delay(TimeSpan.FromMilliseconds(50), patience.Token);
        }
    }

    public Task<TestMember> StartClientAsync(Action<AkkaConfigurationBuilder> configure) => StartAsync(
        folder: null, Cluster.SelfAddress, akka => configure(akka.WithShardedKvClient(KvBootstrap.Nodes($"n1@127.0.0.1:{Cluster.SelfAddress.Port}"))));

    public IActorRef Actor<TKey>() => host.Services.GetRequiredService<ActorRegistry>().Get<TKey>();

    public async Task<HealthReportEntry> HealthAsync() =>
        (await host.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync(check => check.Name == "sharded-kv")).Entries["sharded-kv"];

    public async ValueTask DisposeAsync()
    {
        await host.StopAsync();
        host.Dispose();
        folder?.Delete(recursive: true);
    }

    private static async Task<TestMember> StartAsync(DirectoryInfo? folder, Address? seed, Action<AkkaConfigurationBuilder> configure)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddLogging().AddShardedKvStore().AddHealthChecks();
        builder.Services.AddAkka("shop", akka => configure(akka
            .AddHocon("akka.loglevel = OFF\nakka.stdout-loglevel = OFF\nakka.remote.flush-wait-on-shutdown = 200ms", HoconAddMode.Append)
            .WithRemoting("127.0.0.1", port: 0)
            .WithClustering(new ClusterOptions { Roles = [folder is null ? "client" : "node"] })));
        var host = builder.Build();
        var member = new TestMember(host, folder);
        try
        {
            await host.StartAsync();
        }
        catch
        {
            host.Dispose();
            folder?.Delete(recursive: true);
            throw;
        }

        member.Cluster.Join(seed ?? member.Cluster.SelfAddress);
        await UntilAsync(async () => member.Cluster.SelfMember.Status == MemberStatus.Up && (await member.HealthAsync()).Status == HealthStatus.Healthy);
        return member;
    }
}
