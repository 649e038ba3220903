global using static Given;

using Akka.Actor;
using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using ShardedKv.Cluster;
using ShardedKv.Hosting;

/// <summary>The names that the examples of failover.md assume.</summary>
public static class Given
{
    public static readonly HostApplicationBuilder builder = Host.CreateApplicationBuilder();

    public static ActorSystem system = null!;

    public static async Task FindTillAsync()
    {
        var host = builder.Build();
        await host.StartAsync();
        var till = await host.Services.GetRequiredService<IRequiredActor<Till>>().GetAsync();
        await till.Ask<string>("hello");
        Console.WriteLine("the till answers");
    }

    public static async Task StartWithLeasesAsync()
    {
        builder.Services.AddAkka("shop", akka => akka.WithShardedKv().WithShardedKvLease());
        var host = builder.Build();
        await host.StartAsync();
        system = host.Services.GetRequiredService<ActorSystem>();
    }
}

public sealed class Till : UntypedActor
{
    protected override void OnReceive(object message) => Sender.Tell(message);
}
