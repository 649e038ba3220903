using Microsoft.AspNetCore.DataProtection;
using Microsoft.AspNetCore.DataProtection.KeyManagement;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Extensions.Caching;
using ShardedKv.Extensions.Configuration;
using ShardedKv.Extensions.DataProtection;

namespace ShardedKv;

/// <summary>Puts a store behind .NET's own interfaces.</summary>
/// <remarks>
/// <para>
/// The cache's synchronous methods, the key ring and the first load of the configuration wait on the calling thread.
/// They finish, retry and time out even if the thread pool has no free thread. For them, <c>KvClient</c> opens up to
/// 256 connections to each node, each with a thread of its own. Those requests carry the current trace, but are not
/// batched, and are missing from the metrics and spans of <c>HttpClient</c>.
/// </para>
/// <para>
/// Some things still need the pool. <c>KvClient</c> needs it if it has a <c>Handler</c> or a <c>Proxy</c>. A node or
/// client node needs it to start, to connect to another node, and to write a Raft log in SQLite or PostgreSQL. A client
/// node also needs it to learn that shards have moved. So do the network of a <c>KvTestCluster</c>, the actor from
/// <c>KvTestRegion.ActorIn</c>, and whatever a token provider or your own store awaits.
/// </para>
/// </remarks>
public static class KvExtensions
{
    private static readonly TimeSpan CacheTimeout = TimeSpan.FromSeconds(5);

    /// <summary>
    /// Makes the registered <see cref="IKvStore"/> the application's <see cref="IDistributedCache"/>, which sessions
    /// and <c>HybridCache</c> use. It also implements <see cref="IBufferDistributedCache"/>.
    /// </summary>
    /// <remarks>
    /// <para>
    /// Nothing is evicted, so give entries an expiration. A sliding entry can outlast its time by up to a second, and
    /// by the length of an outage. An absolute expiration is also checked against the clock of the application that
    /// reads it. An application has one such cache, so a second call replaces the first.
    /// </para>
    /// <para>
    /// The session middleware calls the cache for every request that passes it. So map health checks, and other
    /// endpoints that must answer during an outage, in a branch before <c>UseSession</c>.
    /// </para>
    /// </remarks>
    /// <param name="prefix">Goes before each cache key. Applications that share entries need the same prefix.</param>
    /// <param name="timeout">
    /// How long a call tries during an outage. Null means 5 seconds, because a web request waits for each call.
    /// </param>
    public static IServiceCollection AddShardedKvCache(
        this IServiceCollection services, string prefix = "cache/", TimeSpan? timeout = null)
    {
        ArgumentException.ThrowIfNullOrEmpty(prefix);
        ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(timeout ?? CacheTimeout, TimeSpan.Zero, nameof(timeout));
        return services.AddSingleton<IDistributedCache>(provider => new KvCache(
            provider.GetRequiredService<IKvStore>().WithTimeout(timeout ?? CacheTimeout),
            prefix,
            provider.GetService<TimeProvider>() ?? TimeProvider.System));
    }

    /// <summary>
    /// Keeps the Data Protection keys in the registered <see cref="IKvStore"/>, so that all instances of the
    /// application accept each other's cookies. Whoever can read these keys, or add one, can sign in as anybody, so
    /// the application's <c>MapShardedKv</c> does not serve them.
    /// </summary>
    /// <remarks>
    /// <para>
    /// <c>ProtectKeysWithCertificate</c> encrypts the keys, which protects backups from readers, but does not stop a
    /// writer from adding a key.
    /// </para>
    /// <para>
    /// The files of an existing ring can be stored under the prefix with any names, in UTF-8 or UTF-16. A value there
    /// that is not XML is never skipped, because it could be a damaged revocation of a stolen key. Reading the ring
    /// then throws a <c>KvValueException</c> that names the key, so an instance that starts cannot sign anyone in.
    /// Store the file again or delete the key, and the instance recovers without a restart. With an embedded store, do
    /// that from code, or through endpoints with <c>AllowKeyRingAccess</c> that only operators can use.
    /// </para>
    /// </remarks>
    /// <param name="prefix">Goes before the name of each key.</param>
    public static IDataProtectionBuilder PersistKeysToShardedKv(
        this IDataProtectionBuilder builder, string prefix = "data-protection/")
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentException.ThrowIfNullOrEmpty(prefix);
        builder.Services.AddOptions<KeyManagementOptions>().Configure<IKvStore>(
            (options, store) =>
                options.XmlRepository = new KvXmlRepository(KvStore.LinearizableOf(store).WithPrefix(prefix)));

        // The registered store can be a view with a prefix of its own.
        builder.Services.AddSingleton(provider =>
            new KeyRingPrefix(provider.GetRequiredService<IKvStore>().WithPrefix(prefix).Options.Prefix!.Value.Bytes));
        return builder;
    }

    /// <summary>
    /// Adds the keys under a prefix to the configuration, and reloads them when they change. The key
    /// <c>config/Shop/Currency</c> becomes the setting <c>Shop:Currency</c>.
    /// </summary>
    /// <remarks>
    /// A byte order mark and final line breaks are removed from values. The settings can take up to 16 MiB. A reload is
    /// a listing, so it can briefly see half of a transaction. With a prefix in braces, such as <c>{config}/</c>, all
    /// settings are in one shard, and up to 1,000 of them are read at one instant.
    /// </remarks>
    /// <param name="optional">
    /// False: loading throws a <see cref="KvException"/> if the store does not answer by its deadline. True: the
    /// application goes on after a second, and gets the settings when the store answers.
    /// </param>
    /// <param name="onError">
    /// Is told when a reload has failed. The last settings stay in force, and the reload is tried again.
    /// </param>
    public static IConfigurationBuilder AddShardedKv(
        this IConfigurationBuilder builder,
        IKvStore store,
        string prefix = "config/",
        bool optional = false,
        Action<Exception>? onError = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentException.ThrowIfNullOrEmpty(prefix);

        // A listing that is older than the start of the watch would miss changes for good.
        var view = KvStore.LinearizableOf(store).WithPrefix(prefix);
        return builder.Add(new KvConfigurationSource(view, optional, onError));
    }
}
