using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using ShardedKv.Node.Server;

namespace ShardedKv.Node.Tests.Fakes;

/// <summary>
/// An application that maps the interface under <see cref="Prefix"/>, and a relay in front of it. Tests speak plain
/// HTTP/1.1 without a prefix to the relay, which passes each request on under the prefix and in the protocol under
/// test.
/// </summary>
internal sealed class MappedApplication : IAsyncDisposable
{
    public const string Prefix = "/t/a%20b/store";

    private readonly HttpMessageInvoker _http =
        new(new SocketsHttpHandler { AllowAutoRedirect = false, UseProxy = false });
    private readonly StoreApplication _store;
    private readonly WebApplication _app;
    private readonly bool _isHttp2;
    private ListenOptions _relay = null!;
    private ListenOptions _mapped = null!;

    public MappedApplication(StoreApplication store, bool isHttp2)
    {
        (_store, _isHttp2) = (store, isHttp2);
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.Services.AddRoutingCore();
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel =>
        {
            kestrel.AddServerHeader = false;

            // As a stand-alone node, for the longest session token.
            kestrel.Limits.MaxRequestHeadersTotalSize = kestrel.Limits.Http2.MaxRequestHeaderFieldSize = 72 * 1024;
            kestrel.Listen(IPAddress.Loopback, 0, listen => _relay = listen);
            kestrel.Listen(IPAddress.Loopback, 0, listen =>
                (_mapped = listen).Protocols = isHttp2 ? HttpProtocols.Http2 : HttpProtocols.Http1);
        });
        _app = builder.Build();
        _app.Use((context, next) => context.Connection.LocalPort == Address.Port ? RelayAsync(context) : next(context));
        _app.UseRouting();
        ShardedKvEndpoints.Map(_app.MapGroup("/t/{tenant}/store"), _ => store).AllowAnonymous();
    }

    /// <summary>Of the relay.</summary>
    public Uri Address => new($"http://{_relay.IPEndPoint}");

    public Task StartAsync() => _app.StartAsync();

    public async ValueTask DisposeAsync()
    {
        _http.Dispose();
        await _app.StopAsync(new CancellationToken(canceled: true));
        await _app.DisposeAsync();
        _store.Dispose();
    }

    private Task RelayAsync(HttpContext context) =>
        new Relay(_http, $"http://{_mapped.IPEndPoint}{Prefix}", _isHttp2).PassAsync(context);
}
