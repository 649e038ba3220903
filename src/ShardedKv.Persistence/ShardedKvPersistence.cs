using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Configuration;
using Akka.Persistence.Query;
using ShardedKv.Actors;
using ShardedKv.Core.Keys;
using ShardedKv.Persistence.Access;

namespace ShardedKv.Persistence;

/// <summary>The actor system's extension behind the journal, the snapshot store and the read journal.</summary>
public sealed class ShardedKvPersistence : IExtension
{
    /// <summary>The value for <c>akka.persistence.journal.plugin</c>.</summary>
    public const string JournalPluginId = "akka.persistence.journal.sharded-kv";

    /// <summary>The value for <c>akka.persistence.snapshot-store.plugin</c>.</summary>
    public const string SnapshotPluginId = "akka.persistence.snapshot-store.sharded-kv";

    private static readonly Config Defaults =
        ConfigurationFactory.FromResource<ShardedKvPersistence>("ShardedKv.Persistence.reference.conf");

    private readonly ExtendedActorSystem _system;
    private readonly ConcurrentDictionary<string, Lazy<JournalAccess>> _journals = new(StringComparer.Ordinal);

    internal ShardedKvPersistence(ExtendedActorSystem system)
    {
        _system = system;
        system.Settings.InjectTopLevelFallback(Defaults);
        LocalMessages.Exempt(system, typeof(ShardedKvPersistence).Assembly);
        Default = JournalAt(JournalSettings.DefaultPath);
        JobWatch.Of(system);
    }

    /// <summary>The queries over the default journal.</summary>
    public KvReadJournal ReadJournal => PersistenceQuery.Get(_system).ReadJournalFor<KvReadJournal>(KvReadJournal.Identifier);

    /// <summary>The projections of the default journal.</summary>
    public KvProjections Projections => ReadJournal.Projections;

    /// <summary>The default plugins, as the source or target of a <see cref="JournalCopy"/>.</summary>
    public PersistencePlugins Plugins => new(JournalPluginId, SnapshotPluginId, ReadJournal);

    internal JournalAccess Default { get; }

    /// <summary>The plugins' default settings.</summary>
    public static Config DefaultConfiguration() => Defaults;

    /// <summary>Returns the extension, and adds the default settings to the actor system if it is new.</summary>
    /// <exception cref="ConfigurationException">A setting is unknown or invalid.</exception>
    public static ShardedKvPersistence Get(ActorSystem system) =>
        system.WithExtension<ShardedKvPersistence, ShardedKvPersistenceProvider>();

    /// <summary>
    /// Returns a key in the shard that holds an actor's events, for <c>KvEntityMessages</c> to run the actor on that
    /// shard's leader.
    /// </summary>
    /// <exception cref="ArgumentException">The ID is empty or longer than 1,024 bytes.</exception>
    public Key KeyOf(string persistenceId) => Default.Keys.Of(persistenceId).Head;

    /// <param name="plugin">The section of a journal or snapshot store.</param>
    internal JournalAccess JournalOf(Config plugin) => JournalAt(plugin.GetString("settings", JournalSettings.DefaultPath));

    private JournalAccess JournalAt(string path) => _journals.GetOrAdd(
        path, _ => new(() => new JournalAccess(_system, JournalSettings.Read(_system.Settings.Config, path), path))).Value;
}

/// <summary>List this class in <c>akka.extensions</c> to configure the plugins with HOCON alone.</summary>
public sealed class ShardedKvPersistenceProvider : ExtensionIdProvider<ShardedKvPersistence>
{
    /// <inheritdoc />
    public override ShardedKvPersistence CreateExtension(ExtendedActorSystem system) => new(system);
}
