using Akka.Actor;
using Akka.DependencyInjection;
using Akka.Event;
using Akka.Hosting;
using Microsoft.Extensions.Hosting;
using ShardedKv.Actors;
using ShardedKv.Actors.Settings;
using ShardedKv.Storage.Directories;

namespace ShardedKv.Hosting;

/// <summary>Starts the node or the client node once its actor system is there.</summary>
/// <param name="decided">Part of the system's setup.</param>
internal sealed class StoreStart(KvBootstrap? bootstrap, DecidedSettings decided)
{
    public void RunClient(ActorSystem system)
    {
        if (IsInTest(system))
        {
            Run(system);
            return;
        }

        var client = ShardedKvClientNode.Get(system, new ShardedKvClientOptions
        {
            Nodes = bootstrap is KvBootstrap.OfNodes nodes ? nodes.Named : [],
            Search = (bootstrap as KvBootstrap.OfSearch)?.Begin(system, isClient: true),
        });
        ActorRegistry.For(system).Register<ShardedKvRegion>(client.Region);
    }

    public void Run(ActorSystem system)
    {
        var (registry, services) = (ActorRegistry.For(system), DependencyResolver.For(system).Resolver);
        if (IsInTest(system) && system.Settings.HasCluster)
        {
            var cluster = Akka.Cluster.Cluster.Get(system);
            cluster.Join(cluster.SelfAddress);
        }

        var settings = system.Settings.Config;
        var host = services.GetService<IHostEnvironment>();
        var application = host?.ApplicationName is { Length: > 0 } name ? name : system.Name;
        var root = host?.ContentRootPath is { Length: > 0 } given ? given : AppContext.BaseDirectory;
        var places = decided.Places = DataPlaces.Of(system) with
        {
            Owner = $"{application}/{settings.GetString(NodePlan.NamePath, "")}",
            ContentRoot = Path.GetFullPath(root),
        };
        var plan = NodePlan.Of(
            settings, IsInTest(system) ? KvBootstrap.Alone : bootstrap, Around(system, places, application));
        decided.Config = PathSettings.InContentRoot(settings, places)
            .Aggregate(OptionsConfig.Of(plan), (config, moved) => config.WithText(moved.Setting, moved.Path));
        decided.Formation = plan.Search?.Begin(system, isClient: false);
        var log = Logging.GetLogger(system, typeof(StoreStart));
        log.Info(
            "The store's node {0} keeps its data in {1}; bootstrap nodes: {2}",
            plan.Node, Path.GetFullPath(plan.DataDirectory), plan.Search is null && !plan.Nodes.IsEmpty
                ? string.Join(", ", plan.Nodes)
                : "to be discovered");
        if (system.Settings.HasCluster && DowningAdvice.Of(system.Settings.Config, plan.Search?.Role, Akka.Cluster.Cluster.Get(system).SelfRoles) is { } advice)
        {
            log.Warning("{0}", advice);
        }

        var node = ShardedKvExtension.Get(system);
        registry.Register<ShardedKvController>(node.Controller);
        registry.Register<ShardedKvRegion>(node.Region);

        // The host stops its web server and other services first. Meanwhile a rollout must not count on this node.
        services.GetService<IHostApplicationLifetime>()?.ApplicationStopping.Register(node.AnnounceStop);
    }

    private static bool IsInTest(ActorSystem system) => system.Settings.Setup.Get<TestNode>().HasValue;

    private static Surroundings Around(ActorSystem system, DataPlaces places, string application)
    {
        var address = ((ExtendedActorSystem)system).Provider.DefaultAddress;
        var localData = Environment.GetFolderPath(
            Environment.SpecialFolder.LocalApplicationData, Environment.SpecialFolderOption.DoNotVerify);
        return new Surroundings(
            Environment.MachineName,
            address.Host is null ? "localhost:1" : $"{address.Host}:{address.Port}",
            system.Settings.HasCluster,
            (directory, node) => directory is null
                ? new DefaultDirectory(places, localData, application).Of(node)
                : places.Find(PathSettings.DataDirectory, directory, DataDirectory.IsUsed),
            path => DataDirectory.NodeIn(path)?.Value);
    }
}
