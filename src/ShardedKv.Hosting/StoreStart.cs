using Akka.Actor;
using Akka.DependencyInjection;
using Akka.Event;
using Akka.Hosting;
using Microsoft.Extensions.Hosting;
using ShardedKv.Actors;
using ShardedKv.Actors.Settings;
using ShardedKv.Storage;

namespace ShardedKv.Hosting;

/// <summary>Starts the node once its actor system is there.</summary>
/// <param name="decided">Part of the system's setup.</param>
internal sealed class StoreStart(KvBootstrap? bootstrap, DecidedSettings decided)
{
    public void Run(ActorSystem system, IActorRegistry registry, IDependencyResolver services)
    {
        var settings = system.Settings.Config;
        var plan = NodePlan.Of(settings, bootstrap, Around(system, services.GetService<IHostEnvironment>()));
        (decided.Config, decided.Gathering) = (OptionsConfig.Of(plan), plan.Search?.Begin(system, isClient: false));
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
        registry.Register<ShardedKvRegion>(node.Region);

        // The host stops its web server and other services first. Meanwhile a rollout must not count on this node.
        services.GetService<IHostApplicationLifetime>()?.ApplicationStopping.Register(node.AnnounceStop);
    }

    private static Surroundings Around(ActorSystem system, IHostEnvironment? host)
    {
        var address = ((ExtendedActorSystem)system).Provider.DefaultAddress;
        return new Surroundings(
            host?.ApplicationName is { Length: > 0 } application ? application : system.Name,
            Environment.MachineName,
            address.Host is null ? "localhost:1" : $"{address.Host}:{address.Port}",
            system.Settings.HasCluster,
            Environment.GetFolderPath(Environment.SpecialFolder.LocalApplicationData),
            host?.ContentRootPath ?? AppContext.BaseDirectory,
            path => DataDirectory.NodeIn(path)?.Value);
    }
}
