using Microsoft.AspNetCore.Http;

namespace ShardedKv.Node.Http;

/// <summary>Where an application serves the interface, as one request has reached it.</summary>
/// <param name="Prefix">The path before <c>/v1/</c> as the client sent it, without a slash at its end.</param>
/// <param name="Target">The rest of the request's target, as the client sent it.</param>
/// <param name="IsTls">The connection to this process has TLS.</param>
internal sealed record Mount(string Prefix, string Target, bool IsTls)
{
    /// <summary>The request as the application's policies see it.</summary>
    public HttpContext? Context { get; init; }

    /// <summary>The application's CORS policy for the store allows the page that sends the request.</summary>
    public bool AllowsOrigin { get; init; }

    /// <summary>The application has not said who may use the store, so only health checks are answered.</summary>
    public bool IsClosed { get; init; }

    /// <summary>
    /// Where clients reach another node. The nodes of a cluster are taken to run the same application.
    /// </summary>
    /// <param name="announced">
    /// That node's <c>node.http-address</c>: host:port, or a URL, which is taken as it is.
    /// </param>
    /// <returns>host:port where that says it all, otherwise a URL without a slash at its end.</returns>
    public string AddressOf(string announced) =>
        announced.Contains("://", StringComparison.Ordinal) || (Prefix.Length == 0 && !IsTls)
            ? announced
            : $"{(IsTls ? "https" : "http")}://{announced}{Prefix}";
}
