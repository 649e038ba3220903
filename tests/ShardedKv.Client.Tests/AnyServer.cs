using System.Collections.Concurrent;
using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;

namespace ShardedKv.Client.Tests;

/// <summary>A web server on loopback that answers as a test says, and remembers what it was asked.</summary>
internal sealed class AnyServer : IAsyncDisposable
{
    private readonly WebApplication _app;

    private AnyServer(RequestDelegate answer, int port)
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, port));
        _app = builder.Build();
        _app.Run(context =>
        {
            Requests.Enqueue((context.Request.Path, context.Request.Headers["X-Key"].ToString()));
            return answer(context);
        });
    }

    /// <summary>Each request's path and its header X-Key.</summary>
    public ConcurrentQueue<(string Path, string Key)> Requests { get; } = new();

    public Uri Address => new(_app.Urls.Single());

    public static async Task<AnyServer> StartAsync(RequestDelegate answer, int port = 0)
    {
        var server = new AnyServer(answer, port);
        await server._app.StartAsync();
        return server;
    }

    /// <summary>Answers as a node does for a key with an empty value.</summary>
    public static Task ValueAsync(HttpContext context)
    {
        context.Response.Headers.ETag = "\"7\"";
        context.Response.ContentType = "application/octet-stream";
        return Task.CompletedTask;
    }

    public ValueTask DisposeAsync() => _app.DisposeAsync();
}
