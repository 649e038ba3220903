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
using ShardedKv.Node.Door;
using ShardedKv.Node.Http;
using ShardedKv.Node.Http.Targets;

namespace ShardedKv.Node;

/// <summary>The store's HTTP interface, console, health and metrics in an ASP.NET Core application that runs a node: the same as a stand-alone node has.</summary>
public static class ShardedKvEndpoints
{
    /// <summary>The application's own endpoints of the same path are asked first.</summary>
    private const int Order = 1_000;

    private static readonly string[] _paths = ["/v1/{**rest}", "/console/{**file}", "/openapi.json", "/healthz/live", "/healthz/ready", "/metrics"];

    /// <summary>
    /// Maps <c>/v1/</c>, <c>/console/</c>, <c>/healthz/</c>, <c>/metrics</c> and <c>/openapi.json</c>; under a prefix with <c>app.MapGroup("/store").MapShardedKv()</c>. The node is that of
    /// the application's <see cref="ActorSystem"/>, which Akka.Hosting provides.
    /// </summary>
    /// <returns>All of them, for conventions such as <c>RequireAuthorization()</c>. Without any, whoever reaches the application can read and change all keys.</returns>
    public static IEndpointConventionBuilder MapShardedKv(this IEndpointRouteBuilder endpoints)
    {
        ArgumentNullException.ThrowIfNull(endpoints);
        var application = new Lazy<StoreApplication>(() => Create(endpoints.ServiceProvider));
        var all = endpoints.MapGroup("");
        foreach (var path in _paths)
        {
            all.Map(path, context => application.Value.ProcessRequestAsync(ExchangeOf(context, path))).Add(endpoint => ((RouteEndpointBuilder)endpoint).Order = Order);
        }

        return all;
    }

    private static StoreApplication Create(IServiceProvider services)
    {
        var extension = ShardedKvExtension.Get(services.GetRequiredService<ActorSystem>());
        var door = new ExtensionDoor(extension);
        var application = new StoreApplication(door, SettingsOf(extension, services.GetRequiredService<IConfiguration>()));
        var lifetime = services.GetRequiredService<IHostApplicationLifetime>();
        lifetime.ApplicationStopping.Register(application.Leave);
        lifetime.ApplicationStopped.Register(() =>
        {
            application.Dispose();
            door.Dispose();
        });
        return application;
    }

    /// <param name="path">As it is mapped, without the prefix.</param>
    private static Exchange ExchangeOf(HttpContext context, string path)
    {
        // The server has it already, or makes it now.
        _ = context.Request.BodyReader;
        if (context.Features.Get<IHttpMaxRequestBodySizeFeature>() is { IsReadOnly: false } bound)
        {
            // The interface has bounds of its own, and stores large values in parts.
            bound.MaxRequestBodySize = null;
        }

        var route = ((RouteEndpoint)context.GetEndpoint()!).RoutePattern.RawText!;
        return new Exchange(context.Features, TargetOf(context, route[..^path.Length].TrimEnd('/')));
    }

    /// <summary>What the client sent is what counts: the path that ASP.NET Core has decoded no longer tells which slashes and dots belong to a key.</summary>
    private static string TargetOf(HttpContext context, string prefix)
    {
        var raw = context.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget;
        var text = RequestTarget.OriginForm(raw);
        foreach (var before in (string[])[context.Request.PathBase + prefix, prefix])
        {
            if (before.Length > 0 && text.StartsWith(before, StringComparison.OrdinalIgnoreCase))
            {
                return text[before.Length..].ToString();
            }
        }

        return raw;
    }

    /// <summary>Browsers may use the names that the application is known by.</summary>
    private static HttpSettings SettingsOf(ShardedKvExtension node, IConfiguration application)
    {
        var limits = node.Settings.Limits;
        var hosts = (application["AllowedHosts"] ?? "").Split(';', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
        return new HttpSettings(new IPEndPoint(IPAddress.None, 0), node.Settings.Region.Deadline, limits.KeyBytesMax, limits.ValueBytesMax) { BrowserHosts = [.. hosts] };
    }
}
