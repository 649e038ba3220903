using System.Collections.Immutable;

namespace ShardedKv.Http.Routes;

/// <summary>The routes for health checks, metrics, the OpenAPI document and the console.</summary>
internal static class NodeRoutes
{
    public static readonly HttpRoute Live = new("GET", "/healthz/live", Resource.Live, "getLiveness")
    {
        Tag = RouteTags.Node,
        Rule = RouteRule.Health,
        Summary = "Liveness check",
        Description = "Fails only if the process needs a restart to recover.",
        IgnoresQuery = true,
        Responses = () =>
        [
            new(200, "The node is alive.") { Contents = [new("text/plain", ValueForms.Text) { Example = "live\n" }] },
            Responses.NothingDone,
        ],
    };

    public static readonly HttpRoute Ready = new("GET", "/healthz/ready", Resource.Ready, "getReadiness")
    {
        Tag = RouteTags.Node,
        Rule = RouteRule.Health,
        Summary = "Readiness check",
        Description = "Succeeds if the node is serving requests. In a rolling restart, wait for it before restarting "
            + "the next node.",
        IgnoresQuery = true,
        Responses = () =>
        [
            new(200, "The node is ready.") { Contents = [new("text/plain", ValueForms.Text) { Example = "ready\n" }] },
            Responses.NothingDone,
        ],
    };

    public static readonly HttpRoute Metrics = new("GET", "/metrics", Resource.Metrics, "getMetrics")
    {
        Tag = RouteTags.Node,
        Rule = RouteRule.Monitor,
        Summary = "Read the node's metrics",
        Description = "Returns this node's metrics in the Prometheus text format.",
        IgnoresQuery = true,
        Responses = () => [new(200, "The metrics.") { Contents = [new("text/plain", ValueForms.Text)] }],
    };

    public static readonly HttpRoute OpenApi = new("GET", "/openapi.json", Resource.OpenApi, "getOpenApi")
    {
        Tag = RouteTags.Node,
        Rule = RouteRule.Public,
        Summary = "Read this document",
        Description = "Returns the OpenAPI description of this API.",
        Responses = () =>
        [
            new(200, "This document.") { Contents = [new("application/json", ValueForms.AnyObject)] },
            Responses.Malformed,
        ],
    };

    public static readonly HttpRoute Root = new("GET", "/", Resource.Console, "findConsole")
    {
        Tag = RouteTags.Console,
        Rule = RouteRule.Public,
        Summary = "Redirect a browser to the console",
        Description = "Redirects browsers to the console. Other clients are not redirected.",
        IgnoresQuery = true,
        Responses = () => [Responses.ToConsole, Responses.NoSuchFile],
    };

    public static readonly HttpRoute Console = new("GET", "/console", Resource.Console, "openConsole")
    {
        Tag = RouteTags.Console,
        Rule = RouteRule.Public,
        Summary = "Redirect to the console",
        Description = "Redirects to the console's page.",
        IgnoresQuery = true,
        Responses = () => [Responses.ToConsole],
    };

    public static readonly HttpRoute ConsoleFile = new("GET", "/console/{file}", Resource.Console, "getConsoleFile")
    {
        Tag = RouteTags.Console,
        Rule = RouteRule.Public,
        Summary = "Read a file of the console",
        Description = "Returns the console's page, styles, scripts or images.",
        Parameters = [Parameters.FileInPath],
        IgnoresQuery = true,
        Responses = () =>
        [
            new(200, "The file.")
            {
                Headers = [ResponseHeaders.FileTag, ResponseHeaders.PagePolicy],
                Contents =
                [
                    new("text/html", ValueForms.Text),
                    new("text/css", ValueForms.Text),
                    new("text/javascript", ValueForms.Text),
                    new("image/svg+xml", ValueForms.Text),
                ],
            },
            new(304, "The file has not changed: it matches `If-None-Match`.")
            {
                Headers = [ResponseHeaders.FileTag, ResponseHeaders.PagePolicy],
            },
            Responses.NoSuchFile,
        ],
    };

    public static readonly ImmutableArray<HttpRoute> All = [Live, Ready, Metrics, OpenApi, Root, Console, ConsoleFile];
}
