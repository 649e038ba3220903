using System.Reflection;
using Akka.Actor;

namespace ShardedKv.Actors.AkkaAdapter;

/// <summary>Has this member's regions of Akka.Cluster.Sharding hand their shards to other members and stop.</summary>
/// <remarks>Leaving Akka.Cluster would do that too, but it ends the actor system, and with it the health check that
/// says what is wrong. This uses reflection for the same reason as <see cref="ClusterMembers"/>. One caller.</remarks>
internal sealed class ShardRegions(ActorSystem system)
{
    private readonly Type? _sharding = Find("ClusterSharding");
    private readonly HashSet<string> _stopped = [];

    /// <summary>Stops the regions that have started since the last call.</summary>
    public void StopAll()
    {
        if (_sharding is null || !system.TryGetExtension(_sharding, out var extension))
        {
            return;
        }

        var shutdown = Find("GracefulShutdown")!.GetField("Instance")!.GetValue(null)!;
        var names = (IEnumerable<string>)_sharding.GetProperty("ShardTypeNames")!.GetValue(extension)!;
        foreach (var name in names.Where(_stopped.Add))
        {
            try
            {
                var region = (IActorRef)_sharding.GetMethod("ShardRegion")!.Invoke(extension, [name])!;
                region.Tell(shutdown, ActorRefs.NoSender);
            }
            catch (TargetInvocationException gone) when (gone.InnerException is ArgumentException)
            {
                // The region has stopped meanwhile.
            }
        }
    }

    private static Type? Find(string name) => Type.GetType($"Akka.Cluster.Sharding.{name}, Akka.Cluster.Sharding");
}
