using System.Net;
using Akka.Actor;
using Akka.Hosting;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using ShardedKv.Cluster;
using ShardedKv.Hosting;
using ShardedKv.Node;
using ShardedKv.Persistence;
using ShardedKv.TestKit;

namespace ShardedKv.Smoke.Tests;

/// <summary>Three web applications in this process, each with a node of the store. They form an Akka cluster with
/// sharded carts, and count the products in those with a projection.</summary>
public sealed class ThreeApplications : IAsyncLifetime
{
    /// <summary>Only ends a wait that hangs. No test here depends on how fast the machine is.</summary>
    public static readonly TimeSpan Patience = TimeSpan.FromMinutes(2);

    private const string Hocon = """
        akka {
          actor.provider = cluster
          remote.dot-netty.tcp { hostname = "127.0.0.1", port = 0 }
          cluster {
            gossip-interval = 200ms
            leader-actions-interval = 200ms
            sharding.retry-interval = 300ms

            # No member fails here, and a busy machine must not make it look as if one had.
            failure-detector.acceptable-heartbeat-pause = 2m
          }
        }
        """;

    private readonly WebApplication[] _applications = new WebApplication[3];
    private KvTestCluster _cluster = null!;

    public IServiceProvider ServicesOf(int application) => _applications[application].Services;

    public ActorSystem SystemOf(int application) => _cluster[application].System;

    public KvStore StoreOf(int application) =>
        ServicesOf(application).GetRequiredService<KvStore>().WithTimeout(Patience);

    public Uri AddressOf(int application) => new(_applications[application].Urls.Single());

    public async Task InitializeAsync()
    {
        _cluster = await KvTestCluster.StartAsync(
            _applications.Length,
            options => (options.CreateSystem, options.Config, options.Patience) = (StartAsync, Hocon, Patience));
        var members = _cluster.Nodes.Select(node => Akka.Cluster.Cluster.Get(node.System)).ToArray();
        await Task.WhenAll(members.Select(member => member.JoinAsync(members[0].SelfAddress))).WaitAsync(Patience);
    }

    public async Task DisposeAsync()
    {
        await _cluster.DisposeAsync();
        await Task.WhenAll(_applications.Select(application => application.DisposeAsync().AsTask()));
    }

    private static KvProjection Sales() => new("sales", Cart.Tag, async (envelope, transaction) =>
    {
        var key = $"sales/{envelope.Event}";
        transaction.Put(key, await transaction.GetAsync<int>(key) + 1);
    });

    private async Task<ActorSystem> StartAsync(KvTestNodeStart start)
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(server => server.Listen(IPAddress.Loopback, port: 0));
        builder.Services.AddAkka(start.SystemName, akka => akka
            .WithShardedKv()
            .WithShardedKvPersistence()
            .WithProjection(Sales())
            .WithShardRegionNearStore<Cart>(
                "carts",
                (_, _, _) => Cart.PropsOf,
                system => KvEntityMessages.Create(ShardedKvPersistence.Get(system).KeyOf))
            .AddHocon(start.Config, HoconAddMode.Prepend)
            .AddSetup(start.Links));
        builder.Services.AddRouting().AddShardedKvStore().AddShardedKvCache(timeout: Patience);

        var application = _applications[start.Index] = builder.Build();
        application.MapShardedKv().AllowAnonymous();
        await application.StartAsync();
        return application.Services.GetRequiredService<ActorSystem>();
    }
}
