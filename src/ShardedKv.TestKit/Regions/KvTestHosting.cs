using Akka.Hosting;
using ShardedKv.Hosting;
using ShardedKv.Persistence;

namespace ShardedKv.TestKit;

/// <summary>Gives a test that uses Akka.Hosting a store of its own.</summary>
public static class KvTestHosting
{
    /// <summary>
    /// Adds an empty store in memory, and makes it the journal and the snapshot store. Persistent actors, queries,
    /// projections, reminders and collections work on it. It uses no file and no port, so tests can run in parallel.
    /// </summary>
    /// <remarks>
    /// Call it before the application's own registrations. Their calls of <c>WithShardedKv</c> or
    /// <c>WithShardedKvClient</c> then do nothing, and <c>AddShardedKvStore</c> injects this store. Failover, leases
    /// and <c>WithShardRegionNearStore</c> need a real node: see <see cref="KvTestServices.AddShardedKvTestNode"/>.
    /// </remarks>
    /// <param name="store">
    /// A store that the test keeps, to read from it, to inject failures, or to set its clock. Null creates one.
    /// </param>
    /// <exception cref="InvalidOperationException">The actor system has a store already.</exception>
    public static AkkaConfigurationBuilder WithShardedKvTestStore(
        this AkkaConfigurationBuilder builder, KvTestRegion? store = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        store ??= new KvTestRegion();
        return builder
            .WithGivenStore(nameof(WithShardedKvTestStore), store, store.ActorIn)
            .WithShardedKvPersistence(options => options.Store = store);
    }
}
