using Akka.Cluster.Hosting;
using Akka.Hosting;
using Akka.Remote.Hosting;
using ShardedKv.Cluster;
using ShardedKv.Hosting;
using ShardedKv.Node;
using ShardedKv.Persistence;
using Starter.Web_App;
using Starter.Web_App.Carts;

if (args is ["three", ..])
{
    return await ThreeInstances.RunAsync(args[1..]);
}

const string SystemName = "app";

// The settings are beside the program, wherever it is started from.
var builder = WebApplication.CreateBuilder(
    new WebApplicationOptions { Args = args, ContentRootPath = AppContext.BaseDirectory });
var remote = builder.Configuration.GetSection("Remote").Get<RemoteOptions>()!;
var cluster = builder.Configuration.GetSection("Cluster").Get<ClusterOptions>() ?? new();
cluster.SeedNodes ??= builder.Configuration.GetValue<int>("Store:Bootstrap:Total") == 1
    ? [$"akka.tcp://{SystemName}@{remote.HostName}:{remote.Port}"]
    : throw new InvalidOperationException("Set Cluster:SeedNodes. README.md lists the settings for production.");

builder.Services.AddAkka(SystemName, akka => akka
    .ConfigureLoggers(logs => logs.ClearLoggers().AddLoggerFactory())
    .WithRemoting(remote)
    .WithClustering(cluster)
    .WithShardedKv(builder.Configuration.GetSection("Store"))
    .WithShardedKvFailover()
    .WithShardedKvPersistence()
    .WithCartEvents()
    .WithCartLines()
    .WithShardRegionNearStore<CartActor>("carts", (_, _, _) => CartActor.PropsOf, CartActor.Messages));
builder.Services.AddShardedKvStore();
builder.Services.AddHealthChecks();

var app = builder.Build();
app.MapCarts();
app.MapHealthChecks("/health/ready", new() { Predicate = check => check.Tags.Contains("ready") });
app.MapHealthChecks("/health/live", new() { Predicate = check => check.Tags.Contains("live") });

// In development, the console needs no login. To have it in production, pass it your authorization policies.
if (app.Environment.IsDevelopment())
{
    app.MapGroup("/store").MapShardedKv();
    app.MapGet("/", () => Results.Redirect("/store/console/"));
}

await app.RunAsync();
return Environment.ExitCode;
