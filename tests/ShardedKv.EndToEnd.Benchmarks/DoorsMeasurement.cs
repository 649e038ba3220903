using System.Net;
using Akka.Actor;
using Akka.Hosting;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using ShardedKv.Actors;
using ShardedKv.Cli.Bench;
using ShardedKv.EndToEnd.Benchmarks.Etcd;
using ShardedKv.Hosting;
using ShardedKv.Node;
using ShardedKv.Node.Door;
using ShardedKv.Node.Http;
using ShardedKv.Node.Server;

namespace ShardedKv.EndToEnd.Benchmarks;

/// <summary>One node by two ways: the listener of stand-alone nodes, and an ASP.NET Core application that has the store mapped.</summary>
internal static class DoorsMeasurement
{
    public const string Usage = """
        doors

        One node in this process, asked in turn through the listener of stand-alone nodes (ours) and through an ASP.NET Core application that maps the store (other).
        """;

    private const int ValueBytes = 256;
    private const int Keys = 10_000;

    public static async Task RunAsync(string directory, TextWriter output, TextWriter progress)
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        builder.Services.AddAkka("doors", akka => akka.AddHocon("akka.loglevel = WARNING", HoconAddMode.Append).WithShardedKv(options => options.DataDirectory = directory));
        await using var application = builder.Build();
        application.MapShardedKv().AllowAnonymous();
        await application.StartAsync();

        using var door = new ExtensionDoor(ShardedKvExtension.Get(application.Services.GetRequiredService<ActorSystem>()));
        await using var listener = await StoreListener.StartAsync(new HttpSettings(new IPEndPoint(IPAddress.Loopback, 0), TimeSpan.FromSeconds(10)), door, NullLoggerFactory.Instance);
        var options = new EtcdOptions([listener.Address], [new Uri(application.Urls.Single())], [1, 16], 3, TimeSpan.FromSeconds(4), TimeSpan.FromSeconds(40));
        foreach (var operation in (BenchOperation[])[BenchOperation.Put, BenchOperation.Get])
        {
            Contest.Contender[] doors = [Door("ours", options.Ours, operation), Door("other", options.Etcd, operation)];
            await Contest.RunAsync($"{operation}", doors, options, output, progress);
        }

        await application.StopAsync();
    }

    private static Contest.Contender Door(string name, IReadOnlyList<Uri> addresses, BenchOperation operation) => new(
        name, new BenchSettings(addresses, 1, operation, ValueBytes, Keys, TimeSpan.Zero, TimeSpan.FromSeconds(1)),
        EtcdComparison.RunOursAsync);
}
