using System.Net;
using Akka.Actor;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using ShardedKv.Actors;
using ShardedKv.Actors.Settings;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Typed;
using ShardedKv.Node.Admission;
using ShardedKv.Node.Door;
using ShardedKv.Node.Hosting;
using ShardedKv.Node.Http;
using ShardedKv.Node.Security;
using ShardedKv.Node.Security.Authorization;
using ShardedKv.Node.Server;

namespace ShardedKv.Node;

/// <summary>
/// Serves the store's HTTP API, web console, health checks and metrics from an ASP.NET Core application, as a
/// stand-alone node does.
/// </summary>
public static class ShardedKvEndpoints
{
    /// <summary>The application's own endpoints of the same path are asked first.</summary>
    private const int Order = 1_000;

    private static readonly string[] _paths = ["/v1/{**rest}", "/console/{**file}", "/openapi.json", "/healthz/live", "/healthz/ready", "/metrics"];

    /// <summary>
    /// Maps <c>/v1/</c>, <c>/console/</c>, <c>/healthz/</c>, <c>/metrics</c> and <c>/openapi.json</c>. To put them
    /// under a prefix, call <c>app.MapGroup("/store").MapShardedKv()</c>.
    /// </summary>
    /// <remarks>
    /// <para>
    /// Outside the development environment, all endpoints but the health checks answer 403 until you call
    /// <c>RequireAuthorization</c> or <c>AllowAnonymous</c> on the result or on a group around it, or use the overload
    /// with <see cref="ShardedKvPolicies"/>. A fallback policy is not enough. Without policies, everyone who is
    /// admitted can read and change every key. The application's Data Protection key ring is not served, but it is
    /// part of the backups that they can make.
    /// </para>
    /// <para>
    /// They use the node in the <see cref="ActorSystem"/> that Akka.Hosting registers as a service. An application that
    /// is only a client of the store serves keys, health and metrics, and refuses requests about the cluster.
    /// </para>
    /// <para>
    /// A prefix can have route parameters, such as <c>/t/{tenant}</c>, but all prefixes lead to the same keys. Give
    /// <c>sharded-kv.node.http-address</c> as <c>host:port</c> if all nodes have the same scheme and prefix, and as a
    /// full URL otherwise. ASP.NET Core refuses paths that contain <c>%00</c>, and does not route keys whose dot
    /// segments lead out of <c>/v1/</c>. Send these keys as <c>key64</c>.
    /// </para>
    /// <para>
    /// Browsers must use an IP address, <c>localhost</c>, the machine's name, or a name that matches
    /// <c>AllowedHosts</c>. The value <c>*</c> allows every name, which turns off the protection against DNS rebinding.
    /// To allow pages from other origins, call <c>RequireCors</c> on these endpoints or their group. An
    /// application-wide policy is not enough.
    /// </para>
    /// <para>
    /// A request for a key of the key ring, or for a range within it, gets 403. Wider listings, counts, watches and
    /// range deletes skip the ring, so <c>skv export</c> leaves it out. <c>RequireAuthorization</c> applies one policy
    /// to all endpoints, and treats all its users as one.
    /// </para>
    /// </remarks>
    /// <returns>A builder for all the endpoints, for conventions such as <c>RequireAuthorization()</c>.</returns>
    public static IEndpointConventionBuilder MapShardedKv(this IEndpointRouteBuilder endpoints)
    {
        ArgumentNullException.ThrowIfNull(endpoints);
        return Map(endpoints, metadata => Create(endpoints.ServiceProvider, metadata, null));
    }

    /// <summary>
    /// Maps the same endpoints as <see cref="MapShardedKv(IEndpointRouteBuilder)"/>, and protects them with the
    /// application's authentication and its policies for reading, writing, operating and health.
    /// </summary>
    /// <remarks>
    /// Each user gets separate idempotency keys and lock holders. Administration and refused requests are logged in the
    /// category <c>ShardedKv.Audit</c>. The application's own actors are not restricted.
    /// </remarks>
    /// <returns>A builder for all the endpoints, for conventions such as <c>RequireRateLimiting()</c>.</returns>
    /// <exception cref="InvalidOperationException">The application does not have one of the policies.</exception>
    public static IEndpointConventionBuilder MapShardedKv(
        this IEndpointRouteBuilder endpoints, ShardedKvPolicies policies)
    {
        ArgumentNullException.ThrowIfNull(endpoints);
        ArgumentNullException.ThrowIfNull(policies);
        ApplicationSecurity.CheckPolicies(endpoints.ServiceProvider, policies);
        return Map(endpoints, metadata => Create(endpoints.ServiceProvider, metadata, policies), policies);
    }

    /// <summary>
    /// Serves the Data Protection key ring of <c>PersistKeysToShardedKv</c> like any other keys. Everyone who may read
    /// or write those keys can then sign in to the application as anybody.
    /// </summary>
    /// <param name="endpoints">The result of <c>MapShardedKv</c>, or the group that it was called on.</param>
    public static TBuilder AllowKeyRingAccess<TBuilder>(this TBuilder endpoints)
        where TBuilder : IEndpointConventionBuilder => endpoints.WithMetadata(new KeyRingAccess());

    /// <summary>
    /// Hides a Data Protection key ring that another application keeps in the same store. This application's own ring
    /// is hidden without this call.
    /// </summary>
    /// <param name="endpoints">The result of <c>MapShardedKv</c>, or the group that it was called on.</param>
    /// <param name="prefix">The ring's prefix, which is <c>data-protection/</c> by default.</param>
    public static TBuilder HideKeyRing<TBuilder>(this TBuilder endpoints, string prefix)
        where TBuilder : IEndpointConventionBuilder
    {
        ArgumentException.ThrowIfNullOrEmpty(prefix);
        return endpoints.WithMetadata(new KeyRingPrefix(TextKeys.Of(prefix)));
    }

    /// <param name="create">Is called at the first request, when the actor system has started.</param>
    internal static IEndpointConventionBuilder Map(
        IEndpointRouteBuilder endpoints,
        Func<EndpointMetadataCollection, StoreApplication> create,
        ShardedKvPolicies? policies = null)
    {
        Lazy<StoreApplication>? application = null;
        var marker = new object();
        var all = endpoints.MapGroup("").WithMetadata(marker);
        ApplicationSecurity.WarnOnceStarted(endpoints.ServiceProvider, marker, policies is not null);
        if (policies is not null)
        {
            // This policy admits everyone. It keeps the application's fallback policy from refusing health probes,
            // whereas AllowAnonymous would also switch off what the application requires of the group.
            all.RequireAuthorization(policy => policy.RequireAssertion(_ => true));
        }

        var isOpen = policies is not null || ApplicationSecurity.IsDevelopment(endpoints.ServiceProvider);
        foreach (var path in _paths)
        {
            var segments = path.AsSpan().Count('/');

            // A convention that opens only the health checks must not open the keys that are routed to them.
            var isProbe = path.StartsWith("/healthz/", StringComparison.Ordinal);
            all.Map(path, context => AnswerAsync(
                    ApplicationOf(context),
                    context,
                    segments,
                    isClosed: !isOpen && (isProbe || !ApplicationSecurity.HasDecided(context.GetEndpoint()!.Metadata))))
                .Add(endpoint => ((RouteEndpointBuilder)endpoint).Order = Order);
        }

        return all;

        StoreApplication ApplicationOf(HttpContext context) => (application ?? Begin(context.GetEndpoint()!)).Value;

        Lazy<StoreApplication> Begin(Endpoint first) =>
            LazyInitializer.EnsureInitialized(ref application, () => new(() => create(first.Metadata)));
    }

    private static StoreApplication Create(
        IServiceProvider services, EndpointMetadataCollection metadata, ShardedKvPolicies? policies)
    {
        var ring = ApplicationSecurity.KeyRingsOf(services, metadata);
        var system = services.GetRequiredService<ActorSystem>();
        if (system.HasExtension<ShardedKvClientNode>())
        {
            var client = ShardedKvClientNode.Get(system);
            var own = new NodeBudget(client.Settings.Memory, client.Meter, client.Requests);
            return Create(services, new ClientDoor(client), client.Settings, own, ring, policies);
        }

        var node = ShardedKvExtension.Get(system);
        Persistence.Access.JobWatch.Of(system);
        var budget = new NodeBudget(node.Settings.Memory, node.Meter, node.Requests);
        return Create(services, new ExtensionDoor(node), node.Settings, budget, ring, policies);
    }

    private static StoreApplication Create<TDoor>(
        IServiceProvider services,
        TDoor door,
        ShardedKvSettings store,
        NodeBudget budget,
        HiddenKeys ring,
        ShardedKvPolicies? policies)
        where TDoor : IStoreDoor, IDisposable
    {
        var http = SettingsOf(store, services.GetRequiredService<IConfiguration>());
        var guard = ring.IsEmpty ? null : new KeyRingGuard(door, ring, http.Deadline);
        var served = (IKvStore?)guard ?? door;
        var audit = ApplicationSecurity.AuditOf(services);
        var access = policies is null ? null : new ApplicationAccessControl(served, policies, audit);
        var application = new StoreApplication(
            door, http with { Budget = budget, Access = access, KeyRing = guard, Audit = audit });
        var lifetime = services.GetRequiredService<IHostApplicationLifetime>();
        lifetime.ApplicationStopping.Register(application.Leave);
        lifetime.ApplicationStopped.Register(() =>
        {
            application.Dispose();
            ((IDisposable?)access ?? audit).Dispose();
            door.Dispose();
        });
        return application;
    }

    private static async Task AnswerAsync(
        StoreApplication application, HttpContext context, int ownSegments, bool isClosed)
    {
        // The server has it already, or makes it now.
        _ = context.Request.BodyReader;
        if (context.Features.Get<IHttpMaxRequestBodySizeFeature>() is { IsReadOnly: false } bound)
        {
            // The interface has bounds of its own, and stores large values in parts.
            bound.MaxRequestBodySize = null;
        }

        var mount = await Mounts.OfAsync(context, ownSegments, isClosed).ConfigureAwait(false);
        await application.ProcessRequestAsync(new Exchange(context.Features, application.Limits, mount)).ConfigureAwait(false);
    }

    /// <summary>Browsers may use the names that the application is known by.</summary>
    private static HttpSettings SettingsOf(ShardedKvSettings store, IConfiguration application)
    {
        var limits = store.Limits;
        var hosts = (application["AllowedHosts"] ?? "").Split(';', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
        return new HttpSettings(new IPEndPoint(IPAddress.None, 0), store.Region.Deadline, limits.KeyBytesMax, limits.ValueBytesMax) { BrowserHosts = [.. hosts] };
    }
}
