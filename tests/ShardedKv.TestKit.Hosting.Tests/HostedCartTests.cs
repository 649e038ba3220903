using Akka.Actor;
using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using ShardedKv;
using ShardedKv.Hosting;
using ShardedKv.TestKit;

namespace Shop.Tests;

/// <summary>The actor as the application's hosting makes it, with Akka.Hosting.TestKit and the store in memory.</summary>
public sealed class HostedCartTests : Akka.Hosting.TestKit.TestKit
{
    private readonly KvTestRegion _store = new();

    [Fact]
    public async Task A_cart_keeps_its_items()
    {
        var cart = ActorRegistry.Get<CartActor>();

        Assert.Equal(new ItemAdded("book"), await cart.Ask<ItemAdded>(new AddItem("book")));

        Assert.Equal("book\n", await cart.Ask<string>(new ListItems()));
    }

    [Fact]
    public async Task The_injected_store_is_the_registered_one()
    {
        await Host.Services.GetRequiredService<KvStore>().PutAsync("greeting", "hello");

        Assert.Equal("hello", await _store.GetAsync<string>("greeting"));
    }

    protected override void ConfigureServices(HostBuilderContext context, IServiceCollection services) =>
        services.AddShardedKvStore();

    protected override void ConfigureAkka(AkkaConfigurationBuilder builder, IServiceProvider provider) => builder
        .WithActors((system, registry) => registry.Register<ShardedKvRegion>(_store.ActorIn(system)))
        .WithCart();
}
