using Akka.Actor;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Features;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using ShardedKv.Actors;
using ShardedKv.Actors.Security;
using ShardedKv.Core.Keys;
using ShardedKv.Node.Http.Problems;
using ShardedKv.Node.Security;
using ShardedKv.Node.Security.Audit;
using ShardedKv.Node.Security.Authorization;

namespace ShardedKv.Node.Hosting;

/// <summary>Sets up the access control of endpoints in an application, and warns if they are open or closed.</summary>
internal static partial class ApplicationSecurity
{
    private const string KeyRingInBackups =
        "MapShardedKv has no policies, so everyone who may use its endpoints can make or restore a backup. A backup "
        + "contains the Data Protection key ring, with which they could sign in as anybody. Pass ShardedKvPolicies to "
        + "MapShardedKv, so that only operators can do that.";

    /// <summary>A misspelt name should stop the application's start, and not fail its first request.</summary>
    /// <exception cref="InvalidOperationException">A policy does not exist.</exception>
    public static void CheckPolicies(IServiceProvider services, ShardedKvPolicies policies)
    {
        string[] names = [policies.Read, policies.Write, policies.Operate, policies.Health ?? policies.Read];
        foreach (var name in names)
        {
            ArgumentException.ThrowIfNullOrEmpty(name, nameof(policies));
            ApplicationAccessControl.PolicyAsync(services, name).GetAwaiter().GetResult();
        }
    }

    public static bool IsDevelopment(IServiceProvider services) =>
        services.GetService<IHostEnvironment>()?.IsDevelopment() == true;

    /// <summary>Whether the application has said who may use an endpoint. A fallback policy does not count, because it
    /// usually admits every customer who has signed in, and was not written with the store in mind.</summary>
    public static bool HasDecided(EndpointMetadataCollection metadata) =>
        metadata.GetMetadata<IAuthorizeData>() is not null || metadata.GetMetadata<IAllowAnonymous>() is not null;

    public static AuditLog AuditOf(IServiceProvider services)
    {
        var log = services.GetRequiredService<ILoggerFactory>().CreateLogger("ShardedKv.Audit");
        return new AuditLog(line => LogAudit(log, line), TimeProvider.System);
    }

    /// <summary>The application's own key rings, unless it allows access to them, and those that it names.</summary>
    public static HiddenKeys KeyRingsOf(IServiceProvider services, EndpointMetadataCollection metadata)
    {
        var own = metadata.GetMetadata<KeyRingAccess>() is null ? services.GetServices<KeyRingPrefix>() : [];
        return new HiddenKeys(own.Concat(metadata.GetOrderedMetadata<KeyRingPrefix>()).Select(ring => ring.Bytes));
    }

    /// <param name="marker">Is in the metadata of the store's endpoints.</param>
    public static void WarnOnceStarted(IServiceProvider services, object marker, bool hasPolicies) =>
        services.GetService<IHostApplicationLifetime>()?.ApplicationStarted.Register(() =>
        {
            var log = services.GetRequiredService<ILoggerFactory>().CreateLogger("ShardedKv.Security");
            if (!IsDevelopment(services) && !MetadataOf(services, marker).Any(HasDecided))
            {
                LogWarning(log, RequestProblems.Closed.Detail);
                return;
            }

            // A client node serves no backups.
            if (!hasPolicies
                && MetadataOf(services, marker).Take(1).Any(one => !KeyRingsOf(services, one).IsEmpty)
                && services.GetService<ActorSystem>()?.HasExtension<ShardedKvClientNode>() != true)
            {
                LogWarning(log, KeyRingInBackups);
            }

            var addresses = services.GetService<IServer>()?.Features.Get<IServerAddressesFeature>()?.Addresses ?? [];
            var exposed = addresses.Select(BindingAddress.Parse)
                .Where(one => !one.IsUnixPipe && !one.IsNamedPipe && !PortWarnings.IsLoopback(one.Host))
                .ToArray();
            var warning = exposed.Length == 0 ? null : PortWarnings.OfHttp(
                exposed.All(one => one.Scheme == "https"), hasPolicies || RequiresAuthorization(services, marker));
            if (warning is null)
            {
                return;
            }

            // A client of the store has no status that could show the warning.
            if (services.GetService<ActorSystem>() is { } system && system.HasExtension<ShardedKvExtension>())
            {
                ShardedKvExtension.Get(system).Ports.WatchHttp(() => warning);
            }
            else
            {
                LogWarning(log, warning);
            }
        });

    private static bool RequiresAuthorization(IServiceProvider services, object marker)
    {
        var hasFallback = services.GetService<IOptions<AuthorizationOptions>>()?.Value.FallbackPolicy is not null;
        return MetadataOf(services, marker)
            .Where(metadata => metadata.GetMetadata<IAllowAnonymous>() is null)
            .Any(metadata => hasFallback || metadata.GetMetadata<IAuthorizeData>() is not null);
    }

    private static IEnumerable<EndpointMetadataCollection> MetadataOf(IServiceProvider services, object marker) =>
        services.GetRequiredService<EndpointDataSource>().Endpoints
            .Select(endpoint => endpoint.Metadata)
            .Where(metadata => metadata.Contains(marker));

    [LoggerMessage(LogLevel.Information, "audit {Line}")]
    private static partial void LogAudit(ILogger log, string line);

    [LoggerMessage(LogLevel.Warning, "{Warning}")]
    private static partial void LogWarning(ILogger log, string warning);
}
