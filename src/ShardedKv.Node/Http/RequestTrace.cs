using System.Diagnostics;
using Microsoft.AspNetCore.Http;
using ShardedKv.Http.Routes;
using ShardedKv.Node.Http.Targets;

namespace ShardedKv.Node.Http;

/// <summary>The span of an HTTP request, which goes on what the client says in <c>traceparent</c>. In an ASP.NET Core application the server has one already, and this adds none.</summary>
internal static class RequestTrace
{
    // Of the same name as the store's: who listens to one wants both.
    private static readonly ActivitySource _source = new("ShardedKv");

    public static bool IsWanted => _source.HasListeners() && Activity.Current is null;

    public static async Task FollowAsync(Exchange exchange, RequestTarget target, Func<Exchange, RequestTarget, Task> handle)
    {
        var route = RouteOf(target);
        ActivityContext.TryParse(exchange.RequestHeaders.TraceParent, exchange.RequestHeaders.TraceState, isRemote: true, out var client);
        using var span = _source.StartActivity($"{exchange.Method} {route}", ActivityKind.Server, client);
        span?.SetTag("http.request.method", exchange.Method).SetTag("http.route", route);
        await handle(exchange, target).ConfigureAwait(false);
        if (span is not null)
        {
            span.SetTag("http.response.status_code", exchange.Status);
            if (exchange.Status >= StatusCodes.Status500InternalServerError)
            {
                span.SetStatus(ActivityStatusCode.Error);
            }
        }
    }

    /// <summary>No key and no number: spans are counted by name.</summary>
    private static string RouteOf(RequestTarget target) => target.Resource switch
    {
        Resource.Export => "/v1/shards/{n}/export",
        Resource.Restore => "/v1/shards/{n}/restore",
        Resource.Operations => "/v1/controller/operations",
        Resource.Console => "/console/",
        _ => target.Route.Path,
    };
}
