using Akka.Actor;
using Akka.Cluster.Sharding;
using ShardedKv.Actors;
using ShardedKv.Actors.Placements;
using ShardedKv.Actors.Stores;
using ShardedKv.Cluster.Allocation;

namespace ShardedKv.Cluster;

/// <summary>
/// Starts Akka.Cluster.Sharding entities on the nodes that lead their data. With Akka.Hosting, use
/// <see cref="KvShardingHosting"/> instead.
/// </summary>
/// <remarks>
/// <para>
/// The entities use the store's shards. An entity starts on the node that leads its key's group, so that its requests
/// are not forwarded to another node. If another node leads the group for a while, the leadership moves back if that
/// keeps the leaders balanced, and otherwise the entities follow it.
/// </para>
/// <para>
/// Entities do not follow a leader while members are joining, are unreachable or run different versions. While members
/// are joining, an entity's first message waits up to 5 s for the node that leads its data. A new member gets entities
/// once its node has joined the store, and client nodes get them only if no member holds data.
/// </para>
/// <para>
/// A node that stops hands over its leaderships, and then hands its entities to the same nodes. They can still write to
/// the store while they stop. The entities of a node that fails start elsewhere once Akka.Cluster has downed it.
/// </para>
/// </remarks>
public static class KvSharding
{
    /// <summary>
    /// Starts the shard region for one type of entity. Call it on every node of the application, after starting the
    /// store's node or client.
    /// </summary>
    /// <param name="typeName">The name of the entity type, which must be the same on all nodes.</param>
    /// <param name="entityProps">Returns the <c>Props</c> of an entity, given its id.</param>
    /// <param name="messages">Maps messages to entities, and entities to keys.</param>
    /// <returns>
    /// The region. It accepts messages at once, and buffers up to <c>akka.cluster.sharding.buffer-size</c> of them
    /// until the store has formed its cluster, and until the journal serves if one remembers the entities.
    /// </returns>
    /// <exception cref="InvalidOperationException">
    /// The actor system does not run Akka.Cluster, or the store has not been started in it.
    /// </exception>
    /// <exception cref="ArgumentOutOfRangeException">An option is outside its range.</exception>
    public static IActorRef Start(ActorSystem system, string typeName, Func<string, Props> entityProps, KvEntityMessages messages, KvEntityOptions? options = null) =>
        StartAmong(Task.Delay(RegionStart.OtherRegionsTime), system, typeName, entityProps, messages, options);

    /// <param name="otherRegions">Completes when the application has started its other shard regions.</param>
    internal static IActorRef StartAmong(
        Task otherRegions, ActorSystem system, string typeName, Func<string, Props> entityProps,
        KvEntityMessages messages, KvEntityOptions? options)
    {
        ArgumentNullException.ThrowIfNull(entityProps);
        options ??= new KvEntityOptions();
        var (store, sharding) = Begin(system, typeName, messages);
        var settings = options.Complete(RegionStart.SettingsOf(system));
        var stores = StoreComparison.Get(system);
        var hosts = settings.Role is not { Length: > 0 } role
            || Akka.Cluster.Cluster.Get(system).SelfRoles.Contains(role);
        if (hosts)
        {
            stores.UsesEntities(typeName);
            _ = RegionStart.StartReplicatorAsync(otherRegions, sharding, settings);
        }

        return Open(system, typeName, store, settings, async placement =>
        {
            if (hosts)
            {
                await RegionStart.WaitForJournalAsync(system, typeName, settings, store, stores.Refused)
                    .ConfigureAwait(false);
            }

            return await WhileClearAsync(stores, () => StartRegionAsync(placement)).ConfigureAwait(false);
        });

        Task<IActorRef> StartRegionAsync(KvPlacement placement)
        {
            var extractor = new NearStoreExtractor(messages, placement);
            extractor.Mapping = stores.Calls.Add(typeName, extractor.ShardOf);
            return sharding.StartAsync(
                typeName,
                entityProps,
                settings,
                extractor,
                new NearStoreAllocation(
                    store, options, settings.Role, sharding.DefaultShardAllocationStrategy(settings)),
                options.HandOffStopMessage);
        }
    }

    /// <summary>
    /// Starts a proxy that forwards messages to entities on other nodes, for a node that does not have the entities'
    /// code. On a node that has the code but not the entities' role, <see cref="Start"/> does the same.
    /// </summary>
    /// <param name="typeName">The name of the entity type.</param>
    /// <param name="role">The role of the members that host the entities. Null means all members.</param>
    /// <param name="messages">The same mapping that the hosting members use.</param>
    /// <returns>
    /// The proxy. It accepts messages at once, and buffers them until the store has formed its cluster.
    /// </returns>
    /// <exception cref="InvalidOperationException">
    /// The actor system does not run Akka.Cluster, or the store has not been started in it.
    /// </exception>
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
        LocalMessages.Exempt((ExtendedActorSystem)system, typeof(KvSharding).Assembly);
        return system.Settings.HasCluster
            ? (StoreView.Of(system), ClusterSharding.Get(system))
            : throw new InvalidOperationException(
                "Sharded entities need Akka.Cluster: set akka.actor.provider = cluster, or call WithClustering");
    }

    /// <summary>A member with another store than the others hosts no entities.</summary>
    private static async Task<IActorRef> WhileClearAsync(StoreComparison stores, Func<Task<IActorRef>> start)
    {
        if (await stores.RefusalAsync().ConfigureAwait(false) is { } refusal)
        {
            throw new InvalidOperationException(refusal);
        }

        var region = await start().ConfigureAwait(false);
        _ = stores.Refused.PipeTo(region, success: _ => GracefulShutdown.Instance);
        return region;
    }

    private static IActorRef Open(
        ActorSystem system, string name, StoreView store, ClusterShardingSettings settings,
        Func<KvPlacement, Task<IActorRef>> start)
    {
        try
        {
            return ((ExtendedActorSystem)system).SystemActorOf(
                Props.Create(() => new EntityDoor(name, store.Placement, start, settings.TuningParameters.BufferSize)),
                $"sharded-kv-entities-{Uri.EscapeDataString(name)}");
        }
        catch (InvalidActorNameException taken)
        {
            throw new InvalidActorNameException(
                $"A shard region named '{name}' has been started already. Give each region a name of its own.", taken);
        }
    }
}
