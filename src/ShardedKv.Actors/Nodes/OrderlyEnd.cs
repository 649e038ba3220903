using Akka;
using Akka.Actor;
using ShardedKv.Actors.Messages;
using ShardedKv.Actors.Settings;

namespace ShardedKv.Actors.Nodes;

/// <summary>What CoordinatedShutdown does for a node or a client of the store: two steps, and requests are served until the second.</summary>
internal static class OrderlyEnd
{
    /// <param name="first">Before the application's services and sharded entities end.</param>
    /// <param name="last">After them.</param>
    public static void Register(ActorSystem system, IActorRef region, (string Name, Func<Task> Run) first, (string Name, Func<Task> Run) last)
    {
        var shutdown = CoordinatedShutdown.Get(system);
        shutdown.AddTask(CoordinatedShutdown.PhaseBeforeServiceUnbind, first.Name, () =>
        {
            // Entities here have most of a shutdown left to write in, and run elsewhere already.
            if (shutdown.ShutdownReason is CoordinatedShutdown.ClusterDowningReason)
            {
                region.Tell(NodeDowned.Instance);
            }

            return DoneAfter(first.Run());
        });
        shutdown.AddTask(CoordinatedShutdown.PhaseBeforeActorSystemTerminate, last.Name, () => DoneAfter(last.Run()));
    }

    /// <exception cref="SettingsException">The shutdown would cut a temporary node's hand-over short.</exception>
    public static void CheckTimeFor(ActorSystem system, ShardedKvSettings settings)
    {
        const string phase = CoordinatedShutdown.PhaseBeforeActorSystemTerminate;
        if (settings.IsTemporary && CoordinatedShutdown.Get(system).Timeout(phase) is var timeout
            && timeout <= settings.HandOverMax)
        {
            throw new SettingsException(
                $"akka.coordinated-shutdown.phases.{phase}.timeout",
                $"is {timeout.TotalSeconds:0.#} s, which would end the shutdown before this temporary node has handed "
                + $"over its replicas; set it to {settings.HandOverMax.TotalSeconds + 10:0.#}s, which is 10 s more than "
                + "sharded-kv.node.hand-over-max");
        }
    }

    private static async Task<Done> DoneAfter(Task task)
    {
        await task.ConfigureAwait(false);
        return Done.Instance;
    }
}
