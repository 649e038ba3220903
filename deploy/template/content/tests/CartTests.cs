using Akka.Actor;
using Akka.Hosting;
using ShardedKv.TestKit;
using HostingTestKit = Akka.Hosting.TestKit.TestKit;

namespace Starter.Web_App.Carts.Tests;

/// <summary>Each test has its own actor system, and its own empty store in memory.</summary>
public sealed class CartTests : HostingTestKit
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    private readonly KvTestRegion _store = new();

    [Fact]
    public async Task A_cart_recovers_its_items()
    {
        var cart = Sys.ActorOf(CartActor.PropsOf("17"));
        await cart.Ask<Cart>(new AddItem("17", "book"), Timeout);
        await cart.Ask<Cart>(new AddItem("17", "book"), Timeout);
        await cart.GracefulStop(Timeout);

        var recovered = await Sys.ActorOf(CartActor.PropsOf("17")).Ask<Cart>(new GetCart("17"), Timeout);

        Assert.Equal(["book"], recovered.Products);
    }

    [Fact]
    public async Task Carts_are_found_by_their_products()
    {
        await Sys.ActorOf(CartActor.PropsOf("18")).Ask<Cart>(new AddItem("18", "lamp"), Timeout);
        var cart = await Sys.ActorOf(CartActor.PropsOf("17")).Ask<Cart>(new AddItem("17", "book"), Timeout);

        await CartLines.WaitForAsync(Sys, cart, Timeout);

        var lines = await CartLines.All.FindAsync(_store, CartLines.ByProduct.Is("book")).ToListAsync();
        Assert.Equal("17", Assert.Single(lines).Value.CartId);
    }

    protected override void ConfigureAkka(AkkaConfigurationBuilder builder, IServiceProvider provider) =>
        builder.WithShardedKvTestStore(_store).WithCartEvents().WithCartLines();
}
