using Akka.Actor;
using Akka.Event;

namespace ShardedKv.Actors.Threads;

/// <summary>The threads on which a node waits for its disk. What must go on while the disk hangs (ticks, remoting, HTTP) is on the process's thread pool, which gets new
/// threads only slowly once all of them wait.</summary>
/// <remarks>Few, and shared by all replicas. Rejected: a thread for each replica, which a node with a hundred groups pays for all the time.</remarks>
internal static class DiskThreads
{
    private const string Dispatcher = "sharded-kv.disk-dispatcher";

    public static Props OnDiskThreads(this Props props) => props.WithDispatcher(Dispatcher);

    /// <summary>Keeps the threads until the context's actor stops. Akka ends a dispatcher's threads soon after its last
    /// actor. If a shortage has stopped all replicas, no new thread could start, and they would hang in their restart.
    /// </summary>
    public static void KeepFor(IActorContext context) => context.ActorOf(Props.Empty.OnDiskThreads(), "disk-threads");

    /// <returns>Has work done there that is no actor's. What it throws is logged: on a thread of the dispatcher's it would end the process.</returns>
    public static Action<Action> Of(ActorSystem system)
    {
        var dispatcher = system.Dispatchers.Lookup(Dispatcher);
        var log = Logging.GetLogger(system, nameof(DiskThreads));
        return work => dispatcher.Schedule(() => Do(work, log));
    }

    private static void Do(Action work, ILoggingAdapter log)
    {
        try
        {
            work();
        }
        catch (ObjectDisposedException)
        {
            // The store was closed meanwhile, and its replica with it.
        }
        catch (Exception failure)
        {
            log.Error(failure, "A replica's background disk task failed: {0}", failure.Message);
        }
    }
}
