using System.Net;
using System.Net.Sockets;
using Akka.Event;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting.Server.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using ShardedKv.Actors.Links;
using ShardedKv.Node.Admission;
using ShardedKv.Node.Certificates;
using ShardedKv.Node.Door;
using ShardedKv.Node.Framing;
using ShardedKv.Node.Http;

namespace ShardedKv.Node.Server;

/// <summary>The node's listener: Kestrel with one application and no host, routing or middleware above it.</summary>
internal sealed class StoreListener : IAsyncDisposable
{
    /// <summary>A key of 4096 bytes, each percent-encoded, fits with room for the query.</summary>
    private const int RequestLineBytesMax = 16 * 1024;

    internal const int RequestHeadersBytesMax = Http2Framing.HeadersBytesMax;

    /// <summary>What a connection buffers in each direction while its request, or its client, is not reading.</summary>
    private const int BufferBytesMax = 16 * 1024;

    /// <summary>What the system keeps of a response beyond that. It counts against a container's memory, too.</summary>
    private const int UnsentBytesMax = 128 * 1024;

    /// <summary>Connections that may wait to be accepted. The system may allow fewer.</summary>
    private const int Backlog = 4_096;

    /// <summary>For so long the system keeps a connection that has sent nothing, where it takes no descriptor.</summary>
    private const int SilentSecondsMax = 1;

    private readonly KestrelServer _server;
    private readonly StoreApplication _application;
    private readonly string _scheme;

    private StoreListener(KestrelServer server, StoreApplication application, string scheme) =>
        (_server, _application, _scheme) = (server, application, scheme);

    /// <summary>The address that is listened on; the port taken when the settings said 0.</summary>
    public Uri Address =>
        new UriBuilder(_server.Features.Get<IServerAddressesFeature>()!.Addresses.Single()) { Scheme = _scheme }.Uri;

    /// <summary>How many connections the settings, the memory and the file descriptors allow now.</summary>
    internal int ConnectionsMax => _application.Limits.Connections!.Limit;

    /// <exception cref="PortInUseException">Another process listens on the address.</exception>
    public static async Task<StoreListener> StartAsync(
        HttpSettings settings, IStoreDoor door, ILoggerFactory loggers, CancellationToken cancellation = default)
    {
        if (settings is { Tls: { } tls, Https: null })
        {
            settings = settings with { Https = new HttpsHandshakes(tls, NoLogger.Instance) };
        }

        var options = new KestrelServerOptions { AddServerHeader = false };
        options.Limits.MaxRequestLineSize = RequestLineBytesMax;
        options.Limits.MaxRequestHeadersTotalSize = RequestHeadersBytesMax;
        options.Limits.Http2.MaxRequestHeaderFieldSize = RequestHeadersBytesMax;
        options.Limits.Http2.MaxStreamsPerConnection = ConnectionStreams.StreamsMax;
        options.Limits.Http2.InitialStreamWindowSize = ConnectionStreams.StreamWindowBytes;
        options.Limits.Http2.InitialConnectionWindowSize = ConnectionStreams.ConnectionWindowBytes;

        // The body's bound is held while reading, so that the answer can be a problem document.
        options.Limits.MaxRequestBodySize = null;
        options.Listen(settings.EndPoint, listen =>
        {
            listen.Use(LimitedTransport.Wrap);
            if (settings.Https is { } https)
            {
                // Kestrel's default is HTTP/1.1 and HTTP/2. Naming them would make it warn that it knows of no TLS.
                listen.Use(next => new TlsTransport(https, next).ServeAsync);
            }
            else
            {
                listen.Protocols = HttpProtocols.Http1;
            }

            listen.Use(MarkedTransport.Wrap);
        });

        var application = new StoreApplication(door, settings, ownsConnections: true);
        var sockets = new SocketTransportOptions
        {
            UnsafePreferInlineScheduling = true,
            WaitForDataBeforeAllocatingBuffer = false,
            MaxReadBufferSize = BufferBytesMax,
            MaxWriteBufferSize = BufferBytesMax,
            Backlog = Backlog,
            CreateBoundListenSocket = BindSocket,
        };
        var transport = new LimitedTransport(new SocketTransportFactory(Options.Create(sockets), loggers), application.Limits);
        var server = new KestrelServer(Options.Create(options), transport, loggers);
        try
        {
            await server.StartAsync(application, cancellation).ConfigureAwait(false);
            return new StoreListener(server, application, settings.Tls is null ? "http" : "https");
        }
        catch (Exception failure)
        {
            server.Dispose();
            application.Dispose();
            if (IsInUse(failure))
            {
                throw new PortInUseException("HTTP", settings.EndPoint, failure);
            }

            throw;
        }
    }

    /// <summary>Has each connection end with its next answer. New ones are taken until <see cref="StopAsync"/>.</summary>
    internal void Leave() => _application.Leave();

    /// <summary>Takes no new connection, and lets the requests that are under way finish until the token is cancelled.</summary>
    public Task StopAsync(CancellationToken cancellation)
    {
        Leave();
        return _server.StopAsync(cancellation);
    }

    /// <inheritdoc />
    public async ValueTask DisposeAsync()
    {
        using var now = new CancellationTokenSource();
        await now.CancelAsync().ConfigureAwait(false);
        await _server.StopAsync(now.Token).ConfigureAwait(false);
        _server.Dispose();
        _application.Dispose();
    }

    /// <summary>Accepted sockets inherit its options.</summary>
    private static Socket BindSocket(EndPoint endPoint)
    {
        var socket = SocketTransportOptions.CreateDefaultBoundListenSocket(endPoint);
        const int deferAccept = 9, notSentLowAt = 25;
        socket.TrySetOnLinux(deferAccept, SilentSecondsMax);
        socket.TrySetOnLinux(notSentLowAt, UnsentBytesMax);
        return socket;
    }

    private static bool IsInUse(Exception? failure) => failure switch
    {
        null => false,
        AddressInUseException => true,
        SocketException { SocketErrorCode: SocketError.AddressAlreadyInUse } => true,
        _ => IsInUse(failure.InnerException),
    };
}
