using Akka.Actor;
using Akka.Cluster.Sharding;
using ShardedKv.Actors.Placements;
using ShardedKv.Cluster.Allocation;

namespace ShardedKv.Cluster;

/// <summary>Starts entities of Akka.Cluster.Sharding that live where their data is led. Applications with Akka.Hosting have
/// <see cref="KvShardingHosting.WithShardRegionNearStore{TKey}(Akka.Hosting.AkkaConfigurationBuilder, string, Func{string, Props}, KvEntityMessages)"/>.</summary>
/// <remarks>
/// Sharding's shards are the store's. An entity begins on the node that leads its key's group, so that a linearizable read costs no way to another node. When another node has led the group
/// for a while, the entities follow, or the leader comes back to them where the nodes lead as evenly then.
/// </remarks>
public static class KvSharding
{
    /// <summary>Starts the region of a kind of entities on this node. Call it on all nodes of the application.</summary>
    /// <param name="typeName">The kind, the same on all nodes.</param>
    /// <param name="entityProps">Makes an entity of its id.</param>
    /// <returns>Takes messages at once; before the store has formed its cluster they wait, as many as <c>akka.cluster.sharding.buffer-size</c>.</returns>
    /// <exception cref="InvalidOperationException">The actor system has no Akka.Cluster, or no store yet.</exception>
    /// <exception cref="ArgumentOutOfRangeException">An option is out of its range.</exception>
    public static IActorRef Start(ActorSystem system, string typeName, Func<string, Props> entityProps, KvEntityMessages messages, KvEntityOptions? options = null)
    {
        ArgumentNullException.ThrowIfNull(entityProps);
        options ??= new KvEntityOptions();
        var (store, sharding) = Begin(system, typeName, messages);
        var settings = options.Complete(ClusterShardingSettings.Create(system));
        return Open(system, typeName, store, settings, placement => sharding.StartAsync(
            typeName,
            entityProps,
            settings,
            new NearStoreExtractor(messages, placement),
            new NearStoreAllocation(store, options, settings.Role, sharding.DefaultShardAllocationStrategy(settings)),
            options.HandOffStopMessage));
    }

    /// <summary>Passes messages on to entities of other nodes, from a node that cannot make any. One that has their code, and another role, needs no call of its own:
    /// <see cref="Start"/> does the same there.</summary>
    /// <param name="role">Of the members that have the entities; null: all.</param>
    /// <returns>As <see cref="Start"/>.</returns>
    /// <exception cref="InvalidOperationException">As <see cref="Start"/>.</exception>
    public static IActorRef StartProxy(ActorSystem system, string typeName, string? role, KvEntityMessages messages)
    {
        var (store, sharding) = Begin(system, typeName, messages);
        return Open(
            system, $"{typeName}-proxy", store, ClusterShardingSettings.Create(system), placement => sharding.StartProxyAsync(typeName, role ?? "", new NearStoreExtractor(messages, placement)));
    }

    private static (StoreView Store, ClusterSharding Sharding) Begin(ActorSystem system, string typeName, KvEntityMessages messages)
    {
        ArgumentNullException.ThrowIfNull(system);
        ArgumentException.ThrowIfNullOrWhiteSpace(typeName);
        ArgumentNullException.ThrowIfNull(messages);
        return system.Settings.HasCluster
            ? (StoreView.Of(system), ClusterSharding.Get(system))
            : throw new InvalidOperationException(
                "Sharded entities need Akka.Cluster: set akka.actor.provider = cluster, or call WithClustering");
    }

    private static IActorRef Open(ActorSystem system, string name, StoreView store, ClusterShardingSettings settings, Func<KvPlacement, Task<IActorRef>> start) =>
        ((ExtendedActorSystem)system).SystemActorOf(
            Props.Create(() => new EntityDoor(name, store.Placement, start, settings.TuningParameters.BufferSize)), $"sharded-kv-entities-{Uri.EscapeDataString(name)}");
}
