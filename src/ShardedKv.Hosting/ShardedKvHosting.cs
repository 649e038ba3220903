using Akka.Hosting;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using ShardedKv.Actors;
using ShardedKv.Actors.Settings;
using ShardedKv.Core.Operations;
using ShardedKv.Core.Requests;

namespace ShardedKv.Hosting;

/// <summary>The store as a part of an application that runs its actor system by Akka.Hosting.</summary>
public static class ShardedKvHosting
{
    private const string StopTimeout = "akka.coordinated-shutdown.phases.before-actor-system-terminate.timeout";

    /// <summary>Has the store that <see cref="WithShardedKv(AkkaConfigurationBuilder, ShardedKvOptions)"/> starts injected into the application's services: an <see cref="IKvStore"/> for its data, and
    /// an <see cref="IClusterOperator"/> to see its cluster and to change it.</summary>
    /// <remarks>A call of its own, because the actor system is configured when the application's services are complete. What is asked before the store has started waits for it. With
    /// <see cref="WithShardedKvClient"/> there is the <see cref="IKvStore"/> alone; the other one throws an <see cref="InvalidOperationException"/>.</remarks>
    public static IServiceCollection AddShardedKvStore(this IServiceCollection services)
    {
        services.TryAddSingleton<IKvStore>(provider => new HostedStore(provider));
        services.TryAddSingleton<IClusterOperator>(provider => new HostedOperator(provider));
        return services;
    }

    /// <summary>As <see cref="WithShardedKv(AkkaConfigurationBuilder, ShardedKvOptions)"/>, with everything as the application's HOCON and the defaults have it.</summary>
    public static AkkaConfigurationBuilder WithShardedKv(this AkkaConfigurationBuilder builder) => builder.WithShardedKv(new ShardedKvOptions());

    /// <summary>As <see cref="WithShardedKv(AkkaConfigurationBuilder, ShardedKvOptions)"/>.</summary>
    public static AkkaConfigurationBuilder WithShardedKv(this AkkaConfigurationBuilder builder, Action<ShardedKvOptions> configure)
    {
        ArgumentNullException.ThrowIfNull(configure);
        var options = new ShardedKvOptions();
        configure(options);
        return builder.WithShardedKv(options);
    }

    /// <summary>
    /// As <see cref="WithShardedKv(AkkaConfigurationBuilder, ShardedKvOptions)"/>, with options from a section of appsettings.json or of the environment. Its keys are called as the
    /// options are; <c>Bootstrap</c> is <c>Alone</c>, or has the list <c>Nodes</c>, or <c>Total</c> with <c>Role</c> (members of Akka.Cluster) or <c>Service</c> (Akka.Discovery, with <c>PortName</c>
    /// and <c>Method</c>).
    /// </summary>
    /// <exception cref="SettingsException">A key is unknown, or a value is of another kind.</exception>
    public static AkkaConfigurationBuilder WithShardedKv(this AkkaConfigurationBuilder builder, IConfiguration section)
    {
        ArgumentNullException.ThrowIfNull(section);
        return builder.WithShardedKv(OptionsSection.Read(section));
    }

    /// <summary>
    /// Starts a node of the store with the actor system. Its region is in the <see cref="ActorRegistry"/> as <see cref="ShardedKvRegion"/> for every actor that is registered after
    /// this call. Health checks: <c>sharded-kv</c> (tag <c>ready</c>) while the node cannot serve, <c>sharded-kv-live</c> (tag <c>live</c>) once only a new process helps.
    /// </summary>
    /// <remarks>Options go before HOCON that was added earlier or as a fallback, as with all of Akka.Hosting; HOCON that is added later with <see cref="HoconAddMode.Prepend"/> goes
    /// before them.</remarks>
    /// <exception cref="SettingsException">An option cannot be used. The other settings are checked as the host starts, which fails then.</exception>
    public static AkkaConfigurationBuilder WithShardedKv(this AkkaConfigurationBuilder builder, ShardedKvOptions options)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentNullException.ThrowIfNull(options);
        var decided = new DecidedSettings();
        return builder
            .AddHocon(OptionsConfig.Of(options), HoconAddMode.Prepend)
            .AddHocon($"{StopTimeout} = {ShardedKvExtension.DefaultConfig().GetString(StopTimeout)}", HoconAddMode.Append)
            .AddSetup(decided)
            .WithActors(new StoreStart(options.Bootstrap, decided).Run)
            .WithHealthCheck("sharded-kv", new ReadinessCheck(), tags: ["sharded-kv", "ready"])
            .WithHealthCheck("sharded-kv-live", new LivenessCheck(), tags: ["sharded-kv", "live"]);
    }

    /// <summary>
    /// Lets this application ask a store whose data other processes have, by the same <see cref="ShardedKvRegion"/> and <see cref="IKvStore"/> as a node. Its actor system has the name that the
    /// nodes' have. The health check <c>sharded-kv</c> (tag <c>ready</c>) says whether it reaches them.
    /// </summary>
    /// <param name="bootstrap">As the nodes have it, or some of the nodes. Null: <c>sharded-kv.bootstrap.nodes</c>.</param>
    /// <exception cref="SettingsException"><see cref="KvBootstrap.Alone"/> names nobody to ask.</exception>
    public static AkkaConfigurationBuilder WithShardedKvClient(this AkkaConfigurationBuilder builder, KvBootstrap? bootstrap = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        if (bootstrap is KvBootstrap.OfOne)
        {
            throw new SettingsException(
                "WithShardedKvClient",
                "a client cannot use KvBootstrap.Alone; list some of the store's nodes, "
                + "or choose a way to discover them");
        }

        return builder
            .WithActors((system, registry) => registry.Register<ShardedKvRegion>(ShardedKvClientNode.Get(system, new ShardedKvClientOptions
            {
                Nodes = bootstrap is KvBootstrap.OfNodes nodes ? nodes.Named : [],
                Search = (bootstrap as KvBootstrap.OfSearch)?.Begin(system, isClient: true),
            }).Region))
            .WithHealthCheck("sharded-kv", new ReadinessCheck(), tags: ["sharded-kv", "ready"]);
    }
}
