using System.Net;

namespace ShardedKv.Client.Http;

/// <summary>Makes the HTTP client that the options ask for.</summary>
internal static class NodeHandlers
{
    public static readonly TimeSpan ConnectTimeMax = TimeSpan.FromSeconds(3);

    /// <summary>A name is resolved only for a new connection, so a busy one would never follow a change in DNS.
    /// </summary>
    private static readonly TimeSpan ConnectionLifetime = TimeSpan.FromMinutes(1);

    /// <param name="options">Null: a plain one.</param>
    /// <exception cref="ArgumentException">A header or the handler cannot be used.</exception>
    public static HttpClient ClientOf(KvClientOptions? options)
    {
        var headers = options?.Headers.ToArray() ?? [];
        var faults = headers.Select(header => ExtraHeaders.Fault(header.Key, header.Value));
        if (faults.OfType<string>().FirstOrDefault() is { } fault)
        {
            throw new ArgumentException(fault, nameof(options));
        }

        if (options is { Handler: not null, Proxy: not null })
        {
            throw new ArgumentException(
                "Give either a Handler or a Proxy; a handler has its own proxy settings.", nameof(options));
        }

        var http = options?.Handler is { } handler
            ? new HttpClient(WithoutRedirects(handler), disposeHandler: false)
            : new HttpClient(OwnHandler(options));
        foreach (var (name, value) in headers)
        {
            http.DefaultRequestHeaders.TryAddWithoutValidation(name, value);
        }

        return http;
    }

    private static SocketsHttpHandler OwnHandler(KvClientOptions? options) => new()
    {
        AllowAutoRedirect = false,
        ConnectTimeout = ConnectTimeMax,
        PooledConnectionLifetime = ConnectionLifetime,
        Proxy = options?.Proxy is { } proxy ? new WebProxy(proxy) : null,
        UseProxy = options?.Proxy is not null,
        UseCookies = false,
        SslOptions = { CertificateChainPolicy = options?.Trust },
    };

    /// <summary>
    /// A handler that follows redirects would take the headers and the values to any host that a server names.
    /// </summary>
    private static HttpMessageHandler WithoutRedirects(HttpMessageHandler handler)
    {
        var innermost = handler;
        while (innermost is DelegatingHandler { InnerHandler: { } inner })
        {
            innermost = inner;
        }

        try
        {
            switch (innermost)
            {
                case SocketsHttpHandler { AllowAutoRedirect: true } sockets:
                    sockets.AllowAutoRedirect = false;
                    break;
                case HttpClientHandler { AllowAutoRedirect: true } usual:
                    usual.AllowAutoRedirect = false;
                    break;
            }
        }
        catch (InvalidOperationException inUse)
        {
            throw new ArgumentException(
                "The handler is in use and follows redirects. Create it with AllowAutoRedirect = false.",
                nameof(handler), inUse);
        }

        return handler;
    }
}
