using Akka;
using Akka.Actor;
using ShardedKv.Actors.Messages;
using ShardedKv.Actors.Settings;

namespace ShardedKv.Actors.Nodes;

/// <summary>
/// Registers the two shutdown steps of a node or client node with Akka.NET's CoordinatedShutdown. The store serves
/// requests until the second step.
/// </summary>
internal static class ShutdownSteps
{
    /// <param name="first">The step that runs before the application's services and sharded entities stop.</param>
    /// <param name="last">The step that runs after they have stopped.</param>
    public static void Register(
        ActorSystem system, IActorRef region, (string Name, Func<Task> Run) first, (string Name, Func<Task> Run) last)
    {
        var shutdown = CoordinatedShutdown.Get(system);
        shutdown.AddTask(CoordinatedShutdown.PhaseBeforeServiceUnbind, first.Name, () =>
        {
            // The region must know at once that this member was downed. Its entities may already run elsewhere, and the
            // local ones could otherwise keep writing for most of the shutdown.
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
