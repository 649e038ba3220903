using System.Runtime.CompilerServices;
using Akka.Actor;
using Akka.Hosting;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using ShardedKv.Actors;
using ShardedKv.Actors.AkkaAdapter;
using ShardedKv.Actors.Scheduling;
using ShardedKv.Actors.Settings;
using ShardedKv.Core.Operations;
using ShardedKv.Core.Requests;

namespace ShardedKv.Hosting;

/// <summary>Adds the store to an application that runs its actor system with Akka.Hosting.</summary>
public static class ShardedKvHosting
{
    private const string StopTimeout = "akka.coordinated-shutdown.phases.before-actor-system-terminate.timeout";

    /// <summary>Akka's own handler of SIGTERM would end the store before the host has stopped its web server and other
    /// services, whose requests would then wait in vain. The host shuts the actor system down in its turn.</summary>
    private const string HostStopsFirst = "akka.coordinated-shutdown.run-by-clr-shutdown-hook = off";

    /// <summary>The name of the method that has added the store to each builder.</summary>
    private static readonly ConditionalWeakTable<AkkaConfigurationBuilder, string> Calls = [];

    /// <summary>
    /// Adds an actor system that runs a node of the store, and makes the store injectable. It combines <c>AddAkka</c>,
    /// <see cref="WithShardedKv(AkkaConfigurationBuilder,ShardedKvOptions)"/> and <see cref="AddShardedKvStore"/>.
    /// </summary>
    /// <remarks>
    /// <c>WithShardedKv</c> cannot register services by itself, because Akka.Hosting calls it only after the service
    /// provider has been built. Do not call <c>AddAkka</c> as well: a later call would replace this actor system.
    /// </remarks>
    /// <param name="actorSystemName">The name of the actor system, which must be the same on all nodes.</param>
    /// <param name="configure">Sets the node's options. Without any, the node forms a cluster by itself.</param>
    /// <param name="configureAkka">Adds your own actors and settings. They can use the store's region actor.</param>
    /// <exception cref="InvalidOperationException"><c>AddAkka</c> has been called already.</exception>
    public static IServiceCollection AddShardedKv(
        this IServiceCollection services,
        string actorSystemName,
        Action<ShardedKvOptions>? configure = null,
        Action<AkkaConfigurationBuilder>? configureAkka = null)
    {
        if (services.Any(service => service.ServiceType == typeof(AkkaConfigurationBuilder)))
        {
            throw new InvalidOperationException(
                "This application has an actor system already. Call WithShardedKv in its AddAkka, and then "
                + "AddShardedKvStore, instead of AddShardedKv.");
        }

        var wasUsed = false;
        services.AddHostedService(provider => new ReplacedSystemCheck(provider, () => wasUsed));
        return services.AddShardedKvStore().AddAkka(actorSystemName, akka =>
        {
            wasUsed = true;
            akka.WithShardedKv(options => configure?.Invoke(options));
            configureAkka?.Invoke(akka);
        });
    }

    /// <summary>
    /// Registers an <see cref="IKvStore"/>, a <see cref="KvStore"/> and an <see cref="IClusterOperator"/> for
    /// dependency injection. Call it in addition to
    /// <see cref="WithShardedKv(AkkaConfigurationBuilder,ShardedKvOptions)"/> or <see cref="WithShardedKvClient"/>.
    /// </summary>
    /// <remarks>
    /// <para>
    /// The store starts before the host's other services, or at its first call if that is earlier. The actor system
    /// stops after them. In an application that is only a client, the methods of <see cref="IClusterOperator"/> throw
    /// <see cref="InvalidOperationException"/>.
    /// </para>
    /// <para>
    /// If the application also calls <c>AddShardedKvClient</c>, the first of the two calls provides <c>IKvStore</c> and
    /// <c>KvStore</c>. The HTTP client can always be injected as <c>KvClient</c>.
    /// </para>
    /// </remarks>
    public static IServiceCollection AddShardedKvStore(this IServiceCollection services)
    {
        StoreLifetime.AddTo(services);
        services.TryAddSingleton<IKvStore>(provider => new HostedStore(provider));
        services.TryAddSingleton(provider => KvStore.Of(provider.GetRequiredService<IKvStore>()));
        services.TryAddSingleton<IClusterOperator>(provider => new HostedOperator(provider));
        return services;
    }

    /// <summary>
    /// Starts a node of the store with the actor system, configured by the application's HOCON and the defaults.
    /// Without any settings, the node forms a cluster by itself.
    /// </summary>
    /// <inheritdoc cref="WithShardedKv(AkkaConfigurationBuilder, ShardedKvOptions)"/>
    public static AkkaConfigurationBuilder WithShardedKv(this AkkaConfigurationBuilder builder) => builder.WithShardedKv(new ShardedKvOptions());

    /// <summary>
    /// Starts a node of the store with the actor system, with the options that <paramref name="configure"/> sets.
    /// </summary>
    /// <inheritdoc cref="WithShardedKv(AkkaConfigurationBuilder, ShardedKvOptions)"/>
    public static AkkaConfigurationBuilder WithShardedKv(this AkkaConfigurationBuilder builder, Action<ShardedKvOptions> configure)
    {
        ArgumentNullException.ThrowIfNull(configure);
        var options = new ShardedKvOptions();
        configure(options);
        return builder.WithShardedKv(options);
    }

    /// <summary>
    /// Starts a node of the store with the actor system, with options from a configuration section, such as one of
    /// appsettings.json.
    /// </summary>
    /// <remarks>
    /// The section's keys are the property names of <see cref="ShardedKvOptions"/>. <c>Bootstrap</c> is either the text
    /// <c>Alone</c>, or a section with one of these: a list <c>Nodes</c>; <c>Total</c> and optionally <c>Role</c>, for
    /// Akka.Cluster; or <c>Total</c>, <c>Service</c> and optionally <c>PortName</c> and <c>Method</c>, for
    /// Akka.Discovery.
    /// </remarks>
    /// <exception cref="SettingsException">A key is unknown, or a value has the wrong type.</exception>
    public static AkkaConfigurationBuilder WithShardedKv(this AkkaConfigurationBuilder builder, IConfiguration section)
    {
        ArgumentNullException.ThrowIfNull(section);
        return builder.WithShardedKv(OptionsSection.Read(section));
    }

    /// <summary>Starts a node of the store with the actor system.</summary>
    /// <remarks>
    /// <para>
    /// The node's region actor is registered in the <see cref="ActorRegistry"/> as <see cref="ShardedKvRegion"/>, for
    /// actors that are registered after this call. Two health checks are added: <c>sharded-kv</c> (tag <c>ready</c>) is
    /// unhealthy while the node cannot serve, and <c>sharded-kv-live</c> (tags <c>live</c> and <c>liveness</c>) is
    /// unhealthy when the
    /// process must be restarted.
    /// </para>
    /// <para>
    /// The options override HOCON that was added earlier or as a fallback. HOCON that is added later with
    /// <see cref="HoconAddMode.Prepend"/> overrides the options.
    /// </para>
    /// <para>
    /// An actor system runs one node or one client node, so a second call throws. The call turns
    /// <c>akka.coordinated-shutdown.run-by-clr-shutdown-hook</c> off by default, so that on SIGTERM the host can stop
    /// its web server and other services before the store. It also turns Akka.Remote's <c>tcp-reuse-addr</c> off by
    /// default, so that an instance that is started twice fails before it can disturb the running one. And it
    /// sets a scheduler that sleeps until a timer is due, because Akka.NET's own wakes at every tick.
    /// </para>
    /// </remarks>
    /// <exception cref="SettingsException">
    /// An option is invalid. Other settings are checked when the host starts, and an invalid one makes the start fail.
    /// </exception>
    /// <exception cref="InvalidOperationException">The actor system has a node or a client already.</exception>
    /// <exception cref="NotSupportedException">The store does not work with this version of Akka.NET.</exception>
    public static AkkaConfigurationBuilder WithShardedKv(this AkkaConfigurationBuilder builder, ShardedKvOptions options)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentNullException.ThrowIfNull(options);
        AkkaVersions.Require();
        if (HasGivenStore(builder))
        {
            return builder;
        }

        RefuseSecondCall(builder, nameof(WithShardedKv));
        var decided = new DecidedSettings();
        return StoreSetup.AddTo(builder, new StoreStart(options.Bootstrap, decided).Run)
            .AddHocon(OptionsConfig.Of(options), HoconAddMode.Prepend)
            .AddHocon($"{StopTimeout} = {ShardedKvExtension.DefaultConfig().GetString(StopTimeout)}", HoconAddMode.Append)
            .AddHocon(HostStopsFirst, HoconAddMode.Append)
            .AddHocon(DeadlineScheduler.Setting, HoconAddMode.Append)
            .AddHocon(ClassicTransport.PortIsNotShared, HoconAddMode.Append)
            .AddHocon(SerializerBindings.Settings, HoconAddMode.Append)
            .AddSetup(decided)
            .WithHealthCheck("sharded-kv", new ReadinessCheck(), tags: ["sharded-kv", "ready"])
            .WithHealthCheck("sharded-kv-live", new LivenessCheck(), tags: ["sharded-kv", "live", "liveness"]);
    }

    /// <summary>
    /// Connects this application to a store that runs in other processes, without storing data here. The application
    /// uses <see cref="ShardedKvRegion"/> and <see cref="IKvStore"/> as it would on a node.
    /// </summary>
    /// <remarks>
    /// The actor system must have the same name as the nodes' systems. The health check <c>sharded-kv</c> (tag
    /// <c>ready</c>) reports whether the client reaches the nodes.
    /// </remarks>
    /// <param name="bootstrap">
    /// The value that the nodes use, or <see cref="KvBootstrap.Nodes"/> with some of the nodes. Null uses
    /// <c>sharded-kv.bootstrap.nodes</c>.
    /// </param>
    /// <exception cref="SettingsException"><paramref name="bootstrap"/> is <see cref="KvBootstrap.Alone"/>.</exception>
    /// <exception cref="InvalidOperationException">The actor system has a node or a client already.</exception>
    /// <exception cref="NotSupportedException">The store does not work with this version of Akka.NET.</exception>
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

        AkkaVersions.Require();
        if (HasGivenStore(builder))
        {
            return builder;
        }

        RefuseSecondCall(builder, nameof(WithShardedKvClient));
        var decided = new DecidedSettings();
        return StoreSetup.AddTo(builder, new StoreStart(bootstrap, decided).RunClient)
            .AddHocon(HostStopsFirst, HoconAddMode.Append)
            .AddHocon(DeadlineScheduler.Setting, HoconAddMode.Append)
            .AddHocon(ClassicTransport.PortIsNotShared, HoconAddMode.Append)
            .AddHocon(SerializerBindings.Settings, HoconAddMode.Append)
            .AddSetup(decided)
            .WithHealthCheck("sharded-kv", new ReadinessCheck(), tags: ["sharded-kv", "ready"]);
    }

    /// <summary>Puts a test's store in the place of the node or client node that the application adds later.</summary>
    /// <param name="method">The name of the public method that does so.</param>
    /// <param name="createRegion">Starts the actor that takes requests for that store.</param>
    internal static AkkaConfigurationBuilder WithGivenStore(
        this AkkaConfigurationBuilder builder, string method, IKvStore store, Func<ActorSystem, IActorRef> createRegion)
    {
        if (!Calls.TryAdd(builder, method))
        {
            throw new InvalidOperationException(
                $"This actor system has a store already. Call {method} once, and before the code that calls "
                + $"{nameof(WithShardedKv)} or {nameof(WithShardedKvClient)}.");
        }

        return StoreSetup
            .AddTo(builder, system => ActorRegistry.For(system).Register<ShardedKvRegion>(createRegion(system)))
            .AddSetup(new GivenStore(store))
            .AddHocon(SerializerBindings.Settings, HoconAddMode.Append);
    }

    private static bool HasGivenStore(AkkaConfigurationBuilder builder) => builder.Setups.OfType<GivenStore>().Any();

    private static void RefuseSecondCall(AkkaConfigurationBuilder builder, string method)
    {
        if (Calls.TryGetValue(builder, out var first))
        {
            throw new InvalidOperationException(
                $"{method} was called after {first}, but an actor system runs only one node or one client of the "
                + "store. Make a single call with all options. AddShardedKv includes a call of WithShardedKv.");
        }

        Calls.Add(builder, method);
    }
}
