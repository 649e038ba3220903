using System.Net;
using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using Akka.Event;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.Logging.Abstractions;
using ShardedKv.Actors.Certificates;
using ShardedKv.Node.Certificates;
using ShardedKv.Node.Http;
using ShardedKv.Node.Server;
using ShardedKv.Testing.Certificates;
using ShardedKv.Testing.Processes;

namespace ShardedKv.Node.Tests.Fakes;

/// <summary>A stand-alone node's listener with HTTPS over a <see cref="MemoryDoor"/>, and clients for it.</summary>
internal sealed class HttpsNode : IAsyncDisposable
{
    private readonly TestFolder _folder = new();
    private readonly List<HttpMessageInvoker> _clients = [];
    private WebApplication? _relay;
    private int _connections;

    public MemoryDoor Door { get; init; } = new();

    public HttpSettings Settings { get; init; } = new(new IPEndPoint(IPAddress.Loopback, 0), TimeSpan.FromSeconds(60));

    public Issuer Authority { get; set; } = new("root");

    public ClientCertificateRule ClientCertificates { get; init; }

    public bool AllowsPlaintext { get; init; }

    public TimeProvider? Clock { get; init; }

    public HttpsHandshakes Https { get; private set; } = null!;

    public StoreListener Listener { get; private set; } = null!;

    public Uri PlainAddress => new($"http://{Listener.Address.Authority}");

    /// <summary>How many connections the clients have opened so far.</summary>
    public int Connections => Volatile.Read(ref _connections);

    public async Task<HttpsNode> StartAsync()
    {
        WriteFiles();
        var files = new TlsSettings(_folder.Sub("n1.pem"), "", "", _folder.Sub("n1-authority.pem"), false)
        {
            Purpose = CertificatePurpose.HttpsServer,
        };
        var tls = new HttpTlsSettings(files, ClientCertificates, AllowsPlaintext);
        Https = new HttpsHandshakes(tls, NoLogger.Instance, Clock);
        Listener = await StoreListener.StartAsync(
            Settings with { Tls = tls, Https = Https }, Door, NullLoggerFactory.Instance);
        return this;
    }

    public void WriteFiles() => Authority.Install(_folder.Path, "n1", Authority.Pem);

    /// <summary>With HTTP/2, each client has one connection.</summary>
    public HttpClient Client(bool isHttp2 = true, X509Certificate2? certificate = null)
    {
        var handler = TlsClient.Handler(Authority.Pem, certificate);
        handler.PlaintextStreamFilter = (connection, _) =>
        {
            Interlocked.Increment(ref _connections);
            return new(connection.PlaintextStream);
        };
        var client = new HttpClient(handler)
        {
            BaseAddress = Listener.Address,
            DefaultRequestVersion = isHttp2 ? HttpVersion.Version20 : HttpVersion.Version11,
            DefaultVersionPolicy = HttpVersionPolicy.RequestVersionExact,
            Timeout = TimeSpan.FromSeconds(30),
        };
        _clients.Add(client);
        return client;
    }

    /// <returns>An address that takes plain HTTP/1.1 and passes it on over TLS and HTTP/2.</returns>
    public async Task<Uri> StartRelayAsync()
    {
        // Tests put any name in the Host header.
        var handler = TlsClient.Handler(Authority.Pem);
        handler.SslOptions.RemoteCertificateValidationCallback = (_, _, _, errors) =>
            errors is SslPolicyErrors.None or SslPolicyErrors.RemoteCertificateNameMismatch;
        _clients.Add(new HttpMessageInvoker(handler));
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel =>
        {
            kestrel.AddServerHeader = false;
            kestrel.Limits.MaxRequestHeadersTotalSize = StoreListener.RequestHeadersBytesMax;
            kestrel.Listen(IPAddress.Loopback, 0);
        });
        _relay = builder.Build();
        _relay.Run(new Relay(_clients[^1], $"https://{Listener.Address.Authority}", isHttp2: true).PassAsync);
        await _relay.StartAsync();
        return new Uri(_relay.Urls.Single());
    }

    public async ValueTask DisposeAsync()
    {
        _clients.ForEach(client => client.Dispose());
        if (_relay is not null)
        {
            await _relay.StopAsync(new CancellationToken(canceled: true));
            await _relay.DisposeAsync();
        }

        await Listener.DisposeAsync();
        _folder.Dispose();
    }
}
