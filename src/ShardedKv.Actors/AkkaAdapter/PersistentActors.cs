using System.Runtime.CompilerServices;
using Akka.Actor;
using Akka.Persistence;

namespace ShardedKv.Actors.AkkaAdapter;

internal enum RestartAttempt
{
    /// <summary>The actor begins anew before its next message, or there is no such persistent actor.</summary>
    Over,

    /// <summary>The events that are on their way to it would reach its next instance.</summary>
    Recovering,

    /// <summary>The caller's condition does not hold.</summary>
    Busy,
}

/// <summary>Restarts a persistent actor of this process, as a supervisor restarts the sibling of a failed child.
/// </summary>
internal static class PersistentActors
{
    /// <summary>An actor that has stopped runs no task, so the wait for one looks for that at this interval.</summary>
    private static readonly TimeSpan StopInterval = TimeSpan.FromMilliseconds(100);

    /// <param name="mayRestart">Runs between two messages of the actor, and can ask whether its mailbox and its stashes
    /// are empty.</param>
    public static async Task<RestartAttempt> TryRestartAsync(
        IActorRef actor, Exception cause, Func<Func<bool>, bool> mayRestart)
    {
        if (actor is not ActorRefWithCell { Underlying: ActorCell cell } || InstanceOf(cell) is not (Eventsourced or null))
        {
            return RestartAttempt.Over;
        }

        var attempt = Task.Factory.StartNew(
            () => TryRestart(cell, cause, mayRestart),
            CancellationToken.None,
            TaskCreationOptions.RunContinuationsAsynchronously,
            cell.TaskScheduler);
        while (!attempt.IsCompleted && !cell.IsTerminated)
        {
            await ((Task)attempt).WaitAsync(StopInterval).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        return attempt.IsCompleted ? await attempt.ConfigureAwait(false) : RestartAttempt.Over;
    }

    public static void Stop(IActorRef actor) => ((IInternalActorRef)actor).Stop();

    private static RestartAttempt TryRestart(ActorCell cell, Exception cause, Func<Func<bool>, bool> mayRestart)
    {
        switch (InstanceOf(cell))
        {
            case Eventsourced { IsRecoveryFinished: false }:
                return RestartAttempt.Recovering;

            // Akka.NET's own actors, such as the one that remembers entities, have an owner who has copied their state.
            // It learns only of a stop.
            case Eventsourced own when own.GetType().Namespace?.StartsWith("Akka.", StringComparison.Ordinal) == true:
                cell.Stop();
                break;
            case Eventsourced busy
                when !mayRestart(() => !cell.HasMessages && busy.Stash.IsEmpty && HiddenStashOf(busy).IsEmpty):
                return RestartAttempt.Busy;
            case Eventsourced:
                cell.Suspend();
                cell.Restart(cause);
                break;
        }

        return RestartAttempt.Over;
    }

    [UnsafeAccessor(UnsafeAccessorKind.Method, Name = "get_Actor")]
    private static extern ActorBase? InstanceOf(ActorCell cell);

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_internalStash")]
    private static extern ref IStash HiddenStashOf(Eventsourced actor);
}
