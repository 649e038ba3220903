using System.Diagnostics;
using Akka.Actor;
using Akka.Cluster.Sharding;
using Akka.Configuration;
using Akka.Event;
using Akka.Persistence;
using ShardedKv.Actors.Stores;

namespace ShardedKv.Cluster;

/// <summary>What a member that hosts entities does before it starts their shard region.</summary>
internal static class RegionStart
{
    /// <summary>Without Akka.Hosting, an application gets this long to start its other shard regions.</summary>
    public static readonly TimeSpan OtherRegionsTime = TimeSpan.FromSeconds(1);

    /// <summary>After this the region starts anyway, so that it forwards messages and logs what fails. The time
    /// for which the store restores a backup does not count.</summary>
    private static readonly TimeSpan JournalWaitMax = TimeSpan.FromMinutes(5);

    private static readonly TimeSpan JournalAnswerMax = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan JournalPause = TimeSpan.FromMilliseconds(250);

    /// <summary>The application's settings for sharding. If its journal is the store, that remembers the entities too.
    /// Akka.NET's default is a folder in the working directory, which no backup has.</summary>
    public static ClusterShardingSettings SettingsOf(ActorSystem system)
    {
        var all = system.Settings.Config;
        var sharding = all.GetConfig("akka.cluster.sharding");
        return UnsafeCalls.IsOurJournal(all, sharding.GetString("journal-plugin-id", ""))
            ? ClusterShardingSettings.Create(
                ConfigurationFactory.ParseString("remember-entities-store = eventsourced").WithFallback(sharding),
                all.GetConfig(sharding.GetString("coordinator-singleton")))
            : ClusterShardingSettings.Create(system);
    }

    /// <summary>Starts the replicator in which shard coordinators keep their state, without starting a region.
    /// </summary>
    /// <remarks>
    /// <para>In a small cluster a coordinator needs an answer from every member's replicator. Akka starts that with
    /// the member's first region, so a member that waits for the store would stall the coordinators.</para>
    /// <para>Akka has no call for the replicator alone. It starts the replicator first, and then refuses a coordinator
    /// without a backoff, which leaves nothing else behind. The real region cannot start early, because it would be
    /// given shards. A region without entities would leave a cluster singleton that older members do not have.</para>
    /// </remarks>
    /// <param name="otherRegions">These go first, because the first region decides whether the replicator keeps
    /// remembered entities on disk.</param>
    public static async Task StartReplicatorAsync(
        Task otherRegions, ClusterSharding sharding, ClusterShardingSettings settings)
    {
        await otherRegions.ConfigureAwait(false);
        Task refused = sharding.StartAsync(
            "sharded-kv-replicator",
            Props.Empty,
            settings.WithTuningParameters(settings.TuningParameters.WithCoordinatorFailureBackoff(TimeSpan.Zero)),
            HashCodeMessageExtractor.Create(1, _ => null));
        await refused.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>If a journal remembers the entities, waits while that journal says that it is unhealthy.</summary>
    /// <remarks>A shard that cannot read its entities within <c>updating-state-timeout</c> stops, and loses the
    /// messages that it has been given. Until the region starts, other members get the shards.</remarks>
    /// <param name="givenUp">Ends the wait.</param>
    public static async Task WaitForJournalAsync(
        ActorSystem system, string typeName, ClusterShardingSettings settings, StoreView store, Task givenUp)
    {
        var usesJournal = settings.RememberEntities && (settings.StateStoreMode == StateStoreMode.Persistence
            || settings.RememberEntitiesStore == RememberEntitiesStore.Eventsourced);
        if (!usesJournal)
        {
            return;
        }

        var (began, isLogged) = (Stopwatch.GetTimestamp(), false);
        while (!givenUp.IsCompleted && !system.WhenTerminated.IsCompleted
            && Stopwatch.GetElapsedTime(began) < JournalWaitMax
            && await HealthAsync(system, settings.JournalPluginId).ConfigureAwait(false)
                is { Status: PersistenceHealthStatus.Unhealthy } health)
        {
            if (!isLogged)
            {
                isLogged = true;
                Logging.GetLogger(system, typeof(KvSharding)).Info(
                    "{0}: the shard region waits for the journal that remembers its entities: {1}",
                    typeName, health.Description);
            }

            began = store.IsRestoring() ? Stopwatch.GetTimestamp() : began;
            await Task.Delay(JournalPause).ConfigureAwait(false);
        }
    }

    /// <returns>Null if the journal does not say.</returns>
    private static async Task<PersistenceHealthCheckResult?> HealthAsync(ActorSystem system, string journal)
    {
        using var patience = new CancellationTokenSource(JournalAnswerMax);
        try
        {
            return await Akka.Persistence.Persistence.Instance.Apply(system)
                .CheckJournalHealthAsync(journal, patience.Token).ConfigureAwait(false);
        }
#pragma warning disable CA1031 // The journal may be any plugin, and the region reports one that does not work.
        catch (Exception)
#pragma warning restore CA1031
        {
            return null;
        }
    }
}
