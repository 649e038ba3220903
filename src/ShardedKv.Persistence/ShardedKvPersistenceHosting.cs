using System.Globalization;
using Akka.Configuration;
using Akka.Hosting;
using Akka.Persistence.Hosting;
using ShardedKv.Persistence.Access;

namespace ShardedKv.Persistence;

/// <summary>Adds the plugins to an application that runs its actor system with Akka.Hosting.</summary>
public static class ShardedKvPersistenceHosting
{
    private const string PluginName = "sharded-kv";

    /// <summary>
    /// Makes the store the journal and the snapshot store of the application's persistent actors, and adds
    /// <see cref="KvReadJournal"/>. Call it before or after <c>WithShardedKv</c> or <c>WithShardedKvClient</c>.
    /// </summary>
    /// <remarks>The host fails to start if a setting is invalid, or if the actor system has no store.</remarks>
    public static AkkaConfigurationBuilder WithShardedKvPersistence(
        this AkkaConfigurationBuilder builder, Action<ShardedKvPersistenceOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        var options = new ShardedKvPersistenceOptions();
        configure?.Invoke(options);
        if (options.Store is { } store)
        {
            builder.AddSetup(new KvPersistenceSetup(store));
        }

        Override(builder, "name", options.Name?.ToHocon());
        Override(builder, "partitions", options.Partitions?.ToString(CultureInfo.InvariantCulture));
        Override(builder, "timeout", options.Timeout is { } time ? FormattableString.Invariant($"{(long)time.TotalMilliseconds}ms") : null);
        return builder
            .WithJournal(new Journal(options.IsDefaultPlugin), options.Journal)
            .WithSnapshot(new Snapshots(options.IsDefaultPlugin), options.Snapshots)
            .AddHocon(ShardedKvPersistence.DefaultConfiguration(), HoconAddMode.Append)
            .AddStartup((system, registry) =>
            {
                _ = StoreSearch.Find(system, ShardedKvPersistence.Get(system).Default.Settings.Start)
                    ?? throw new ConfigurationException(StoreSearch.NoStore);
            });
    }

    private static void Override(AkkaConfigurationBuilder builder, string setting, string? value)
    {
        if (value is not null)
        {
            builder.AddHocon($"{JournalSettings.DefaultPath}.{setting} = {value}", HoconAddMode.Prepend);
        }
    }

    private sealed class Journal(bool isDefault) : JournalOptions(isDefault)
    {
        public override string Identifier { get; set; } = PluginName;

        protected override Config InternalDefaultConfig => ShardedKvPersistence.DefaultConfiguration().GetConfig(PluginId);
    }

    private sealed class Snapshots(bool isDefault) : SnapshotOptions(isDefault)
    {
        public override string Identifier { get; set; } = PluginName;

        protected override Config InternalDefaultConfig => ShardedKvPersistence.DefaultConfiguration().GetConfig(PluginId);
    }
}
