using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Logging;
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
    /// <remarks>
    /// Only the first call counts. If a later one has other options, a warning is logged when the client is created.
    /// </remarks>
    public static IServiceCollection AddShardedKvClient(this IServiceCollection services, KvClientOptions options)
    {
        ArgumentNullException.ThrowIfNull(options);
        return Register(services, _ => options, new Registration(options));
    }

    /// <inheritdoc cref="AddShardedKvClient(IServiceCollection, KvClientOptions)"/>
    /// <param name="options">Called once, when the client is first needed.</param>
    public static IServiceCollection AddShardedKvClient(
        this IServiceCollection services, Func<IServiceProvider, KvClientOptions> options)
    {
        ArgumentNullException.ThrowIfNull(options);
        return Register(services, options, new Registration(options));
    }

    /// <summary>
    /// Adds the health check <c>sharded-kv-client</c>, with the tags <c>sharded-kv</c> and <c>ready</c>. It passes if
    /// every shard answers a linearizable read from the registered <see cref="KvClient"/> within 3 seconds.
    /// </summary>
    /// <remarks>
    /// With credentials, the check reads below a prefix that the user may read. If there is none, it only checks that a
    /// node accepts the user.
    /// </remarks>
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

    /// <remarks>A repeated call cannot throw, because programs use it to override a library's registration.</remarks>
    private static IServiceCollection Register(
        IServiceCollection services, Func<IServiceProvider, KvClientOptions> options, Registration registration)
    {
        services.AddSingleton(registration);
        services.TryAddSingleton(provider =>
        {
            if (provider.GetServices<Registration>().Any(other => !other.IsSameAs(registration)))
            {
                provider.GetService<ILogger<KvClient>>()?.LogWarning(
                    "AddShardedKvClient was called more than once, and only the options of the first call are used. "
                    + "Remove the other calls. For a second cluster, register a new KvClient as a keyed service.");
            }

            return new KvClient(options(provider));
        });
        services.TryAddSingleton<IKvStore>(provider => provider.GetRequiredService<KvClient>());
        services.TryAddSingleton(provider => KvStore.Of(provider.GetRequiredService<IKvStore>()));
        return services;
    }

    /// <param name="source">The options of one call, or the function that returns them.</param>
    private sealed class Registration(object source)
    {
        private object Source => source;

        public bool IsSameAs(Registration other) => (Source, other.Source) is (KvClientOptions one, KvClientOptions two)
            ? one.Nodes.SequenceEqual(two.Nodes) && one with { Nodes = two.Nodes } == two
            : Source.Equals(other.Source);
    }
}
