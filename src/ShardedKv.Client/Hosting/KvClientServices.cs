using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using ShardedKv.Client;
using ShardedKv.Client.Hosting;
using ShardedKv.Core.Requests;

namespace ShardedKv;

/// <summary>Adds the HTTP client to an application's services.</summary>
public static class KvClientServices
{
    /// <summary>
    /// Registers one <see cref="KvClient"/>, which can also be injected as an <see cref="IKvStore"/> or a
    /// <see cref="KvStore"/>. It is disposed with the services.
    /// </summary>
    public static IServiceCollection AddShardedKvClient(this IServiceCollection services, KvClientOptions options)
    {
        ArgumentNullException.ThrowIfNull(options);
        return services.AddShardedKvClient(_ => options);
    }

    /// <inheritdoc cref="AddShardedKvClient(IServiceCollection, KvClientOptions)"/>
    /// <param name="options">Called once, when the client is first needed.</param>
    public static IServiceCollection AddShardedKvClient(
        this IServiceCollection services, Func<IServiceProvider, KvClientOptions> options)
    {
        ArgumentNullException.ThrowIfNull(options);
        services.TryAddSingleton(provider => new KvClient(options(provider)));
        services.TryAddSingleton<IKvStore>(provider => provider.GetRequiredService<KvClient>());
        services.TryAddSingleton(provider => KvStore.Of(provider.GetRequiredService<IKvStore>()));
        return services;
    }

    /// <summary>
    /// Adds the health check <c>sharded-kv-client</c>, with the tags <c>sharded-kv</c> and <c>ready</c>. It passes if
    /// every shard answers a linearizable read from the registered <see cref="KvClient"/> within 3 seconds.
    /// </summary>
    /// <param name="failureStatus">What to report otherwise.</param>
    public static IHealthChecksBuilder AddShardedKvClientCheck(
        this IHealthChecksBuilder checks, HealthStatus failureStatus = HealthStatus.Unhealthy)
    {
        ArgumentNullException.ThrowIfNull(checks);
        return checks.Add(new HealthCheckRegistration(
            "sharded-kv-client",
            provider => new ClientHealthCheck(provider.GetRequiredService<KvClient>()),
            failureStatus,
            ["sharded-kv", "ready"]));
    }
}
