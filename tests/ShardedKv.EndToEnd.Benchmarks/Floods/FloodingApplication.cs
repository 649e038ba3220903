using Akka.Actor;
using Akka.Configuration;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using ShardedKv.Actors;
using ShardedKv.Node;
using ShardedKv.Node.Hosting;

namespace ShardedKv.EndToEnd.Benchmarks.Floods;

/// <summary>
/// An ASP.NET Core application with an embedded node or a client node, for the tests of overload. It maps the store's
/// HTTP interface, and <c>POST /flood</c> has it send a <see cref="Flood"/> of requests through the embedded API.
/// </summary>
internal static class FloodingApplication
{
    public const string Command = "flooding-application";

    /// <summary>An application limits its own connections. This leaves room within 1,024 file descriptors.</summary>
    private const int ConnectionsMax = 400;

    /// <summary>Runs until standard input is closed.</summary>
    /// <param name="file">A stand-alone node's settings.</param>
    public static async Task RunAsync(bool isClient, string file)
    {
        var config = ConfigurationFactory.ParseString(await File.ReadAllTextAsync(file)).WithFallback(
            ConfigurationFactory.ParseString("akka { actor.provider = remote, remote.dot-netty.tcp.hostname = \"127.0.0.1\" }"));
        var system = ActorSystem.Create(NodeHost.SystemName, config);
        var store = isClient ? ShardedKvClientNode.Get(system).Store : ShardedKvExtension.Get(system).Store;

        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.SetMinimumLevel(LogLevel.Warning);
        builder.Services.AddSingleton(system);
        builder.WebHost.ConfigureKestrel(kestrel =>
        {
            kestrel.Limits.MaxConcurrentConnections = ConnectionsMax;
            kestrel.Listen(System.Net.IPAddress.Loopback, config.GetInt("sharded-kv.http.port"));
        });
        await using var application = builder.Build();
        application.MapShardedKv().AllowAnonymous();
        application.MapPost(
            "/flood",
            async (string kind, int bytes, int rate, double seconds) =>
                Results.Json(await new Flood(store, kind, bytes).RunAsync(rate, TimeSpan.FromSeconds(seconds))));
        await application.StartAsync();
        await Task.Factory.StartNew(
            Console.In.ReadToEnd, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        await system.Terminate();
    }
}
