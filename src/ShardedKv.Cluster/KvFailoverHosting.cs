using System.Globalization;
using Akka.Actor;
using Akka.Configuration;
using Akka.Hosting;
using ShardedKv.Actors;

namespace ShardedKv.Cluster;

/// <summary>Akka.Hosting extensions that let Akka.Cluster rely on the store's consensus.</summary>
public static class KvFailoverHosting
{
    /// <summary>
    /// Lets the store decide which members of Akka.Cluster are dead, in place of the split brain resolver. The sharded
    /// entities and singletons of a lost member are then back within seconds, and the store rejects its late writes.
    /// Call it on every member, each of which also needs <c>WithShardedKv</c> or <c>WithShardedKvClient</c>.
    /// </summary>
    /// <remarks>
    /// <para>
    /// While the store's meta group has no majority, all members stop their entities and refuse requests. Nobody is
    /// downed for that, and they go on by themselves afterwards. The settings that this call adds override earlier
    /// HOCON. HOCON that is added later with <see cref="HoconAddMode.Prepend"/> overrides them.
    /// </para>
    /// <para>
    /// The late writes of a member are also rejected if an operator has downed it, or if a new process has joined at
    /// its address. A shard remembers that for as long as it remembers a request's id, and a member sends nothing new
    /// once its lease has run out.
    /// </para>
    /// <para>
    /// The health check <c>sharded-kv</c> is unhealthy on a member without a lease, and names the last verdict on the
    /// others. <c>ClusterStatus.DeadMembers</c> has the last 20 verdicts. A second call of this method changes the
    /// timeout if it has one.
    /// </para>
    /// </remarks>
    /// <param name="timeout">
    /// How long a member may be silent before it is declared dead: 1 to 30 seconds. Null uses
    /// <c>sharded-kv.failover.timeout</c>. The host fails to start if it is out of range, or if it lacks Akka.Cluster
    /// or the store.
    /// </param>
    public static AkkaConfigurationBuilder WithShardedKvFailover(
        this AkkaConfigurationBuilder builder, TimeSpan? timeout = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        builder.AddHocon(KvLease.Membership.Settings(), HoconAddMode.Prepend)
            .AddStartup((system, _) => CheckParts(system));
        return timeout is not { } time ? builder : builder.AddHocon(
            string.Create(
                CultureInfo.InvariantCulture, $"sharded-kv.failover.timeout = {(long)time.TotalMilliseconds}ms"),
            HoconAddMode.Prepend);
    }

    /// <summary>
    /// Makes the store's locks available as Akka.Coordination leases (<see cref="KvLease.Lock"/>), and makes them the
    /// lease of sharding, of singletons, and of the split brain resolver's strategy <c>lease-majority</c>. The actor
    /// system also needs <c>WithShardedKv</c> or <c>WithShardedKvClient</c>.
    /// </summary>
    /// <remarks>
    /// With <see cref="WithShardedKvFailover"/>, sharding and singletons keep its faster lease. The strategy
    /// <c>lease-majority</c> can shut down the larger side of a cluster that has more members than the lease has
    /// replicas. Every member logs a warning when that becomes possible.
    /// </remarks>
    public static AkkaConfigurationBuilder WithShardedKvLease(this AkkaConfigurationBuilder builder)
    {
        ArgumentNullException.ThrowIfNull(builder);
        KvLease.Lock.Apply(builder);
        var before = builder.Configuration.GetOrElse(Config.Empty);
        return before.HasPath(KvLease.Membership.ConfigPath) && before.GetBoolean("sharded-kv.failover.enabled")
            ? builder
            : builder.AddHocon(
                $"akka.cluster {{ {KvLease.Lock.Settings().GetConfig("akka.cluster").Root} }}", HoconAddMode.Prepend);
    }

    /// <summary>Without a store, no member would ever be downed, and no entity would start.</summary>
    private static void CheckParts(ActorSystem system)
    {
        if (!system.Settings.HasCluster)
        {
            throw new InvalidOperationException(
                "WithShardedKvFailover needs Akka.Cluster. Call WithClustering before it.");
        }

        if (!system.HasExtension<ShardedKvExtension>() && !system.HasExtension<ShardedKvClientNode>())
        {
            throw new InvalidOperationException(
                "WithShardedKvFailover needs the store in the same actor system. "
                + "Call WithShardedKv or WithShardedKvClient too. "
                + "In a test, use AddShardedKvTestNode, because WithShardedKvTestStore starts no node.");
        }
    }
}
