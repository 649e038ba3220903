using Akka.Configuration;
using Akka.Persistence.Hosting;

namespace ShardedKv.Persistence;

/// <summary>
/// The journal, snapshot store and read journal that a call of
/// <see cref="ShardedKvPersistenceHosting.WithShardedKvPersistence"/> has added. Get it from
/// <see cref="ShardedKvPersistenceHosting.GetShardedKvPlugins"/>.
/// </summary>
/// <remarks>
/// The plugin IDs of a separate journal end in <c>sharded-kv-NAME</c>, and its settings are in
/// <c>akka.persistence.sharded-kv-NAME</c>. It inherits the first journal's settings and store, but not its event
/// adapters.
/// </remarks>
public sealed class ShardedKvPlugins
{
    private const string FirstIdentifier = "sharded-kv";

    private readonly string _identifier;

    /// <param name="separateName">The name of a separate journal, or null for the journal of the first call.</param>
    internal ShardedKvPlugins(string? separateName, bool isDefault)
    {
        _identifier = separateName is null ? FirstIdentifier : $"{FirstIdentifier}-{separateName}";
        var settings = ConfigurationFactory.ParseString($"settings = \"{SettingsPath}\"");
        JournalOptions = new Journal(settings, isDefault) { Identifier = _identifier };
        SnapshotOptions = new Snapshots(settings, isDefault) { Identifier = _identifier };
    }

    /// <summary>The value for <c>ShardOptions.JournalOptions</c>.</summary>
    public JournalOptions JournalOptions { get; }

    /// <summary>The value for <c>ShardOptions.SnapshotOptions</c>.</summary>
    public SnapshotOptions SnapshotOptions { get; }

    /// <summary>The value for a persistent actor's <c>JournalPluginId</c>.</summary>
    public string JournalPluginId => JournalOptions.PluginId;

    /// <summary>The value for a persistent actor's <c>SnapshotPluginId</c>.</summary>
    public string SnapshotPluginId => SnapshotOptions.PluginId;

    /// <summary>The ID for <c>PersistenceQuery.ReadJournalFor</c>, which returns a <see cref="KvReadJournal"/>.
    /// </summary>
    public string ReadJournalPluginId => $"akka.persistence.query.journal.{_identifier}";

    /// <summary>The section with the settings that the three plugins share.</summary>
    internal string SettingsPath => $"akka.persistence.{_identifier}";

    private static Config DefaultsOf(string pluginId) =>
        ShardedKvPersistence.DefaultConfiguration().GetConfig(pluginId);

    private sealed class Journal(Config settings, bool isDefault) : JournalOptions(isDefault)
    {
        public override string Identifier { get; set; } = FirstIdentifier;

        protected override Config InternalDefaultConfig =>
            settings.WithFallback(DefaultsOf(ShardedKvPersistence.JournalPluginId));
    }

    private sealed class Snapshots(Config settings, bool isDefault) : SnapshotOptions(isDefault)
    {
        public override string Identifier { get; set; } = FirstIdentifier;

        protected override Config InternalDefaultConfig =>
            settings.WithFallback(DefaultsOf(ShardedKvPersistence.SnapshotPluginId));
    }
}
