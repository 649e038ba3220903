using System.Diagnostics.CodeAnalysis;
using Akka.Actor;
using Akka.Cluster.Sharding;
using Akka.DependencyInjection;
using Akka.DistributedData;
using Akka.Hosting;

namespace ShardedKv.Cluster;

/// <summary>
/// Akka.Hosting extensions that run Akka.Cluster.Sharding entities on the nodes that lead their data. See
/// <see cref="KvSharding"/>.
/// </summary>
public static class KvShardingHosting
{
    /// <summary>
    /// Starts a shard region whose entities run on the nodes that lead their data, for entities that need no injected
    /// services. Call it on all nodes, after <c>WithShardedKv</c> or <c>WithShardedKvClient</c>.
    /// </summary>
    /// <typeparam name="TKey">
    /// The key under which the region is registered in the <see cref="ActorRegistry"/>.
    /// </typeparam>
    /// <param name="typeName">The name of the entity type, which must be the same on all nodes.</param>
    /// <param name="entityProps">Returns the <c>Props</c> of an entity, given its id.</param>
    /// <param name="messages">Maps messages to entities, and entities to keys.</param>
    public static AkkaConfigurationBuilder WithShardRegionNearStore<TKey>(
        this AkkaConfigurationBuilder builder, string typeName, Func<string, Props> entityProps, KvEntityMessages messages)
    {
        ArgumentNullException.ThrowIfNull(entityProps);
        return builder.WithShardRegionNearStore<TKey>(typeName, (_, _, _) => entityProps, messages);
    }

    /// <summary>
    /// Like Akka.Hosting's <c>WithShardRegion</c>, but the entities run on the nodes that lead their data. Call it on
    /// all nodes, after <c>WithShardedKv</c> or <c>WithShardedKvClient</c>.
    /// </summary>
    /// <typeparam name="TKey">
    /// The key under which the region is registered in the <see cref="ActorRegistry"/>.
    /// </typeparam>
    /// <param name="typeName">The name of the entity type, which must be the same on all nodes.</param>
    /// <param name="entityProps">Returns a function that gives the <c>Props</c> of an entity, given its id.</param>
    /// <param name="messages">Maps messages to entities, and entities to keys.</param>
    /// <param name="configure">Sets further options.</param>
    public static AkkaConfigurationBuilder WithShardRegionNearStore<TKey>(
        this AkkaConfigurationBuilder builder,
        string typeName,
        Func<ActorSystem, IActorRegistry, IDependencyResolver, Func<string, Props>> entityProps,
        KvEntityMessages messages,
        Action<KvEntityOptions>? configure = null) =>
        builder.WithShardRegionNearStore<TKey>(typeName, entityProps, _ => messages, configure);

    /// <summary>
    /// Starts a shard region whose mapping needs the actor system, such as one that runs persistent actors beside their
    /// events. Call it on all nodes, after <c>WithShardedKv</c> or <c>WithShardedKvClient</c>.
    /// </summary>
    /// <typeparam name="TKey">
    /// The key under which the region is registered in the <see cref="ActorRegistry"/>.
    /// </typeparam>
    /// <param name="typeName">The name of the entity type, which must be the same on all nodes.</param>
    /// <param name="entityProps">Returns a function that gives the <c>Props</c> of an entity, given its id.</param>
    /// <param name="createMessages">Returns the mapping of messages to entities, and of entities to keys.</param>
    /// <param name="configure">Sets further options.</param>
    [SuppressMessage("ApiDesign", "RS0026", Justification = "The overloads differ in a required parameter.")]
    public static AkkaConfigurationBuilder WithShardRegionNearStore<TKey>(
        this AkkaConfigurationBuilder builder,
        string typeName,
        Func<ActorSystem, IActorRegistry, IDependencyResolver, Func<string, Props>> entityProps,
        Func<ActorSystem, KvEntityMessages> createMessages,
        Action<KvEntityOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentNullException.ThrowIfNull(entityProps);
        ArgumentNullException.ThrowIfNull(createMessages);
        var options = new KvEntityOptions();
        configure?.Invoke(options);

        // Akka.Hosting runs the startup tasks after it has started all actors.
        var started = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        return builder.WithSharding()
            .WithActors((system, registry, resolver) => registry.Register<TKey>(KvSharding.StartAmong(
                started.Task, system, typeName, entityProps(system, registry, resolver), createMessages(system),
                options)))
            .AddStartup((_, _) => { started.TrySetResult(); });
    }

    /// <summary>
    /// Like Akka.Hosting's <c>WithShardRegionProxy</c>, for entities that other nodes host with
    /// <c>WithShardRegionNearStore</c>.
    /// </summary>
    /// <typeparam name="TKey">
    /// The key under which the proxy is registered in the <see cref="ActorRegistry"/>.
    /// </typeparam>
    /// <param name="typeName">The name of the entity type.</param>
    /// <param name="role">The role of the members that host the entities. Null means all members.</param>
    /// <param name="messages">The same mapping that the hosting members use.</param>
    public static AkkaConfigurationBuilder WithShardRegionProxyNearStore<TKey>(
        this AkkaConfigurationBuilder builder, string typeName, string? role, KvEntityMessages messages) =>
        builder.WithShardRegionProxyNearStore<TKey>(typeName, role, _ => messages);

    /// <summary>Starts a proxy for a shard region whose mapping needs the actor system.</summary>
    /// <typeparam name="TKey">
    /// The key under which the proxy is registered in the <see cref="ActorRegistry"/>.
    /// </typeparam>
    /// <param name="typeName">The name of the entity type.</param>
    /// <param name="role">The role of the members that host the entities. Null means all members.</param>
    /// <param name="createMessages">Returns the same mapping that the hosting members use.</param>
    public static AkkaConfigurationBuilder WithShardRegionProxyNearStore<TKey>(
        this AkkaConfigurationBuilder builder, string typeName, string? role, Func<ActorSystem, KvEntityMessages> createMessages)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentNullException.ThrowIfNull(createMessages);
        return builder.WithSharding().WithActors((system, registry) =>
            registry.Register<TKey>(KvSharding.StartProxy(system, typeName, role, createMessages(system))));
    }

    // Its serializers have to be known when the actor system is made.
    private static AkkaConfigurationBuilder WithSharding(this AkkaConfigurationBuilder builder) =>
        builder.AddHocon(ClusterSharding.DefaultConfig().WithFallback(DistributedData.DefaultConfig()), HoconAddMode.Append);
}
