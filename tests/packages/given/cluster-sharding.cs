global using static Given;

using Akka.Actor;
using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

public interface ICartMessage
{
    string CartId { get; }
}

public sealed record Ping(string CartId) : ICartMessage;

public sealed class CartEntity(string id) : UntypedActor
{
    protected override void OnReceive(object message) => Sender.Tell($"cart {id} answers");
}

/// <summary>The names that the example of cluster-sharding.md assumes.</summary>
public static class Given
{
    public static readonly HostApplicationBuilder builder = Host.CreateApplicationBuilder();

    public static async Task RunAsync()
    {
        var host = builder.Build();
        await host.StartAsync();
        var carts = await host.Services.GetRequiredService<IRequiredActor<CartEntity>>().GetAsync();
        Console.WriteLine(await carts.Ask(new Ping("17")));
    }
}
