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

    public static async Task AskCartAsync()
    {
        var host = builder.Build();
        await host.StartAsync();
        var carts = await host.Services.GetRequiredService<IRequiredActor<CartEntity>>().GetAsync();
        Console.WriteLine(await carts.Ask(new Ping("17")));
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

public interface ICartMessage
{
    string CartId { get; }
}

public sealed record Ping(string CartId) : ICartMessage;

public sealed class CartEntity(string id) : UntypedActor
{
    protected override void OnReceive(object message) => Sender.Tell($"cart {id} answers");
}
