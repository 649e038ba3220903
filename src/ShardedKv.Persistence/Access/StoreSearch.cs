using System.Diagnostics;
using Akka.Actor;
using ShardedKv.Actors;
using ShardedKv.Core.Requests;

namespace ShardedKv.Persistence.Access;

/// <summary>Finds the store of an actor system.</summary>
internal static class StoreSearch
{
    public const string NoStore =
        "This actor system has no store for Akka.Persistence. Call WithShardedKv or WithShardedKvClient. Without "
        + $"Akka.Hosting, set {JournalSettings.DefaultPath}.start to node or client. In a test, set the option Store.";

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(20);

    /// <summary>Waits for the application to start it, because persistent actors may be started first.</summary>
    public static async Task<IKvStore> WaitAsync(
        ActorSystem system, StoreStart start, TimeSpan timeout, CancellationToken cancellation)
    {
        var began = Stopwatch.GetTimestamp();
        while (true)
        {
            if (Find(system, start) is { } store)
            {
                return store;
            }

            if (Stopwatch.GetElapsedTime(began) > timeout)
            {
                throw new KvPersistenceException(NoStore);
            }

            await Task.Delay(Pause, cancellation).ConfigureAwait(false);
        }
    }

    /// <returns>Null if there is none, and none is to be started.</returns>
    public static IKvStore? Find(ActorSystem system, StoreStart start) =>
        system.Settings.Setup.Get<KvPersistenceSetup>() is { HasValue: true } setup ? setup.Value.Store
        : system.HasExtension<ShardedKvClientNode>() ? ShardedKvClientNode.Get(system).Store
        : system.HasExtension<ShardedKvExtension>() || start == StoreStart.Node ? ShardedKvExtension.Get(system).Store
        : start == StoreStart.Client ? ShardedKvClientNode.Get(system).Store
        : null;
}
