global using static Given;

using Akka.Actor;
using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.TestKit;

public sealed class CartActor(IActorRef region, string id) : UntypedActor
{
    protected override void OnReceive(object message) => region.Forward(new Put(Key.FromText(id), new byte[1]));
}

/// <summary>The names that the examples of testing.md assume.</summary>
public static class Given
{
    public static readonly ActorSystem Sys = ActorSystem.Create("test");

    public static AkkaConfigurationBuilder WithCart(this AkkaConfigurationBuilder builder) => builder;

    public static async Task RunHostedAsync(Action<IServiceCollection, KvTestNodeStart> configure)
    {
        var cluster = await KvTestCluster.StartAsync(nodes: 1, options => options.CreateSystem = async start =>
        {
            var host = await new HostBuilder().ConfigureServices(services => configure(services, start)).StartAsync();
            return host.Services.GetRequiredService<ActorSystem>();
        });
        Console.WriteLine(await cluster[0].Store.AskAsync(new Put(Key.FromText("cart/17"), new byte[1])));
    }
}
