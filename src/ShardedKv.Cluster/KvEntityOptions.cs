using Akka.Actor;
using Akka.Cluster.Sharding;

namespace ShardedKv.Cluster;

/// <summary>
/// Options for entities that run near their data. An option that is null takes its value from the
/// <c>akka.cluster.sharding</c> section of the application's HOCON.
/// </summary>
public sealed class KvEntityOptions
{
    /// <summary>
    /// Only members with this role host entities, and the others forward messages. An empty string means all members.
    /// </summary>
    public string? Role { get; set; }

    /// <summary>True to restart entities as soon as their shard has moved, instead of at their next message.</summary>
    /// <remarks>With <c>WithShardedKvPersistence</c>, the store remembers them, so they are in its backups.</remarks>
    public bool? RememberEntities { get; set; }

    /// <summary>Stops an entity that has received no message for this long. Zero turns passivation off.</summary>
    public TimeSpan? PassivateIdleEntityAfter { get; set; }

    /// <summary>
    /// The message that tells an entity to save its state and stop because its shard is moving. The default is
    /// <see cref="PoisonPill"/>.
    /// </summary>
    public object HandOffStopMessage { get; set; } = PoisonPill.Instance;

    /// <summary>
    /// How long a new leader must have led before entities follow it. The default is 5 seconds. It is checked once in
    /// each <c>akka.cluster.sharding.rebalance-interval</c> (10 seconds by default).
    /// </summary>
    public TimeSpan StableFor { get; set; } = TimeSpan.FromSeconds(5);

    /// <summary>
    /// The most shards whose entities move at the same time: at least 1, and 16 by default. Entities do not answer
    /// while they move.
    /// </summary>
    public int MovesMax { get; set; } = 16;

    /// <summary>
    /// Changes any other sharding setting, after the other options were applied. This is the only way to change the
    /// state store mode, which is otherwise <c>ddata</c> whatever the HOCON says.
    /// </summary>
    /// <remarks>
    /// To give remembered entities a journal of their own, set <c>remember-entities-store = eventsourced</c>, and call
    /// <c>WithJournalPluginId</c> and <c>WithSnapshotPluginId</c> here.
    /// </remarks>
    public Func<ClusterShardingSettings, ClusterShardingSettings>? Settings { get; set; }

    /// <exception cref="ArgumentOutOfRangeException">An option is out of its range.</exception>
    internal ClusterShardingSettings Complete(ClusterShardingSettings settings)
    {
        ArgumentNullException.ThrowIfNull(HandOffStopMessage);
        ArgumentOutOfRangeException.ThrowIfLessThan(StableFor, TimeSpan.Zero);
        ArgumentOutOfRangeException.ThrowIfLessThan(MovesMax, 1);

        // By Akka's default the next coordinator looks for the shards' places in the application's journal, which is in memory unless it was set: it finds none, and entities that still run
        // are started a second time.
        settings = settings.WithStateStoreMode(StateStoreMode.DData);
        settings = Role is { } role ? settings.WithRole(role) : settings;
        settings = RememberEntities is { } remember ? settings.WithRememberEntities(remember) : settings;
        settings = PassivateIdleEntityAfter is { } idle ? settings.WithPassivateIdleAfter(idle) : settings;
        return Settings?.Invoke(settings) ?? settings;
    }
}
