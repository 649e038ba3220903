using Microsoft.AspNetCore.Cors.Infrastructure;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using ShardedKv.Node.Http;
using ShardedKv.Node.Http.Targets;

namespace ShardedKv.Node.Hosting;

/// <summary>Finds out how a request has reached the store inside an application.</summary>
internal static class Mounts
{
    /// <param name="ownSegments">How many segments of the matched route are the store's, not the application's.</param>
    public static async ValueTask<Mount> OfAsync(HttpContext context, int ownSegments, bool isClosed)
    {
        var endpoint = (RouteEndpoint)context.GetEndpoint()!;

        // The path that ASP.NET Core has decoded no longer tells which slashes and dots belong to a key.
        var raw =
            RequestTarget.OriginForm(context.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget).ToString();
        var prefix = PrefixOf(raw, context.Request, endpoint.RoutePattern.PathSegments.Count - ownSegments);
        var isTls = context.Request.IsHttps && context.Features.Get<ITlsConnectionFeature>() is not null;
        return new Mount(prefix, raw[prefix.Length..], isTls)
        {
            Context = context,
            IsClosed = isClosed,
            AllowsOrigin = context.Request.Headers.Origin.Count > 0
                && await AllowsOriginAsync(context, endpoint).ConfigureAwait(false),
        };
    }

    /// <summary>
    /// Segments are counted, because a route's text is not the request's where it has parameters. The path base is not
    /// in the raw target where a proxy has taken it off and passed it on in a header.
    /// </summary>
    private static string PrefixOf(string raw, HttpRequest request, int groupSegments)
    {
        var group = FirstSegments(request.Path.Value!, groupSegments);
        foreach (var routed in (ReadOnlySpan<string>)[request.PathBase.Value + group, group])
        {
            var sent = FirstSegments(raw, routed.AsSpan().Count('/'));
            if (PathString.FromUriComponent(sent) == new PathString(routed))
            {
                return sent;
            }
        }

        return "";
    }

    private static string FirstSegments(string path, int count)
    {
        var end = 0;
        for (var segment = 0; segment < count && end < path.Length; segment++)
        {
            var next = path.IndexOf('/', end + 1);
            end = next < 0 ? path.Length : next;
        }

        return path[..end];
    }

    /// <summary>
    /// Only a policy on the store's endpoints or their group counts. One that the application applies to everything was
    /// not necessarily written with the store in mind.
    /// </summary>
    private static async ValueTask<bool> AllowsOriginAsync(HttpContext context, Endpoint endpoint)
    {
        var services = context.RequestServices;
        var policy = endpoint.Metadata.GetMetadata<ICorsMetadata>() switch
        {
            ICorsPolicyMetadata inline => inline.Policy,
            IEnableCorsAttribute named => await services.GetRequiredService<ICorsPolicyProvider>()
                .GetPolicyAsync(context, named.PolicyName).ConfigureAwait(false),
            _ => null,
        };
        return policy is not null
            && services.GetRequiredService<ICorsService>().EvaluatePolicy(context, policy).IsOriginAllowed;
    }
}
