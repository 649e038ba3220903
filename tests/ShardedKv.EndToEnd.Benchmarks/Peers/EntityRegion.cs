using Akka.Actor;
using Akka.Cluster;
using Akka.Cluster.Sharding;
using Akka.Cluster.Tools.Singleton;
using ShardedKv.EndToEnd.Benchmarks.Journals;

namespace ShardedKv.EndToEnd.Benchmarks.Peers;

/// <summary>Spreads <see cref="EntityActor"/> over three processes with Akka.Cluster.Sharding.</summary>
internal static class EntityRegion
{
    private const string Name = "entities";
    private const int Shards = 30;

    /// <param name="node">From 1.</param>
    public static string Hocon(int node, int firstPort) => $$"""
        akka.actor.provider = cluster
        akka.remote.dot-netty.tcp { hostname = "127.0.0.1", port = {{firstPort + node - 1}} }
        akka.cluster.seed-nodes = ["akka.tcp://{{JournalNode.SystemName}}@127.0.0.1:{{firstPort}}"]
        akka.cluster.min-nr-of-members = {{JournalNode.Nodes}}
        akka.cluster.sharding.state-store-mode = ddata
        """;

    /// <summary>Completes when all three processes are members.</summary>
    public static async Task StartAsync(ActorSystem system)
    {
        system.Settings.InjectTopLevelFallback(
            ClusterSharding.DefaultConfig().WithFallback(ClusterSingleton.DefaultConfig()));
        await ClusterSharding.Get(system).StartAsync(
            Name,
            id => Props.Create<EntityActor>(id),
            ClusterShardingSettings.Create(system),
            HashCodeMessageExtractor.Create(Shards, _ => null));
        var isUp = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Akka.Cluster.Cluster.Get(system).RegisterOnMemberUp(isUp.SetResult);
        await isUp.Task;
    }

    public static IActorRef Of(ActorSystem system) => ClusterSharding.Get(system).ShardRegion(Name);

    public static object MessageFor(string id, string command) => new ShardingEnvelope(id, command);
}
