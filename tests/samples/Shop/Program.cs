using Akka.Cluster.Hosting;
using Akka.Hosting;
using Akka.Remote.Hosting;
using ShardedKv.Cluster;
using ShardedKv.Hosting;
using ShardedKv.Node;
using ShardedKv.Persistence;
using Shop;
using Shop.Carts;
using Shop.Orders;

var builder = WebApplication.CreateBuilder(args);
var settings = builder.Configuration;
if (settings["Store:Bootstrap:Service"] is null && args is [] or ["--ports", _])
{
    await ThreeShops.RunAsync(firstPort: args is [_, var port] ? int.Parse(port) : 5001);
    return;
}

var snapshotEvery = settings.GetValue("SnapshotEvery", 10);
builder.Services.AddAkka("shop", akka => akka
    .ConfigureLoggers(logs => logs.AddLoggerFactory())
    .WithRemoting(settings.GetSection("Remote").Bind)
    .WithClustering(settings.GetSection("Cluster").Get<ClusterOptions>())
    .WithDnsSeeds(settings.GetSection("Store:Bootstrap"))
    .WithShardedKvFailover()
    .WithShardedKv(settings.GetSection("Store"))
    .WithShardRegionNearStore<CartActor>("carts", (_, _, services) => id => services.Props<CartActor>(id), AddProduct.ToCart)
    .WithShardedKvPersistence(journal => journal.KeepsDeletedEvents = true)
    .WithEventTypes(types => types
        .Add<ItemOrdered>("item-ordered")
        .Add<OrderShipped>("order-shipped")
        .Add<Billing>("billing")
        .Add<Order>("order-snapshot")
        .Add<ExpireOrder>("expire-order"))
    .WithProjection(SalesProjection.Of(settings.GetValue("SalesVersion", 2)))
    .WithProjection(system => PlacedOrders.ProjectionIn(system, settings.GetValue("BillingVersion", 0)))
    .WithCollection(PlacedOrders.All)
    .WithReminders<OrderActor>(PlacedOrders.Reminders)
    .WithShardRegionNearStore<OrderActor>(
        "orders", (_, _, _) => id => OrderActor.PropsOf(id, snapshotEvery), OrderActor.BesideItsEvents)
    .AddHocon(settings.GetSection("Akka"), HoconAddMode.Prepend));
builder.Services.AddShardedKvStore();
builder.Services.AddHealthChecks();
builder.Services.AddHostedService<StopPause>();

var app = builder.Build();
app.MapCarts();
app.MapOrders();
app.MapHealthChecks("/health");
app.MapHealthChecks("/health/live", new() { Predicate = check => check.Tags.Contains("live") });

// The shop has no logins, so this opens all of its data to everyone who can reach it.
if (settings.GetValue("Console", false))
{
    app.MapGroup("/store").MapShardedKv().AllowAnonymous();
}

await app.RunAsync();
