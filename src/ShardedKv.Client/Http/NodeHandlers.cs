using System.Net;
using ShardedKv.Client.Certificates;

namespace ShardedKv.Client.Http;

/// <summary>Makes the HTTP client that the options ask for.</summary>
internal static class NodeHandlers
{
    public static readonly TimeSpan ConnectTimeMax = TimeSpan.FromSeconds(3);

    /// <summary>A name is resolved only for a new connection, so a busy one would never follow a change in DNS.
    /// </summary>
    public static readonly TimeSpan ConnectionLifetime = TimeSpan.FromMinutes(1);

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

        if (ConflictIn(options) is { } conflict)
        {
            throw new ArgumentException(conflict, nameof(options));
        }

        var http = options?.Handler is { } handler
            ? new HttpClient(WithoutRedirects(handler), disposeHandler: false)
            : new HttpClient(OwnHandler(options));
        return Prepared(http, options);
    }

    /// <returns>Null if the requests have to pass the application's handler or a proxy.</returns>
    public static HttpClient? BlockingClientOf(KvClientOptions? options) => options is { Handler: null, Proxy: null }
        ? Prepared(new HttpClient(new BlockingHandler(options)), options)
        : null;

    private static HttpClient Prepared(HttpClient http, KvClientOptions? options)
    {
        http.Timeout = Timeout.InfiniteTimeSpan;
        http.MaxResponseContentBufferSize = NodeHttp.AnswerBytesMax;
        foreach (var (name, value) in options?.Headers.ToArray() ?? [])
        {
            http.DefaultRequestHeaders.TryAddWithoutValidation(name, value);
        }

        return http;
    }

    private static string? ConflictIn(KvClientOptions? options) => options switch
    {
        { Handler: not null, Proxy: not null } =>
            "Give either a Handler or a Proxy; a handler has its own proxy settings.",
        { Handler: not null } and ({ ClientCertificate: not null } or { TrustedAuthorities: not null }) =>
            "A Handler has its own TLS settings. Set the client certificate and the trusted authorities there.",
        { Credentials: not null, HasAuthorizationHeader: true } =>
            "Give either Credentials or an Authorization header.",
        { TrustedAuthorities.Count: 0 } => "TrustedAuthorities is empty. Leave it null to trust those of the system.",
        { ClientCertificate.HasPrivateKey: false } => "The client certificate has no private key.",

        // Idempotency keys belong to a user, so a retry without the certificate could apply a write twice.
        { ClientCertificate: not null } when options.Nodes.Any(node => node.Scheme != Uri.UriSchemeHttps) =>
            "With a client certificate, all addresses must be https.",
        _ => null,
    };

    private static SocketsHttpHandler OwnHandler(KvClientOptions? options) => new()
    {
        AllowAutoRedirect = false,
        ConnectTimeout = ConnectTimeMax,
        PooledConnectionLifetime = ConnectionLifetime,
        Proxy = options?.Proxy is { } proxy ? new WebProxy(proxy) : null,
        UseProxy = options?.Proxy is not null,
        UseCookies = false,
        SslOptions = ClientTls.Of(options),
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
