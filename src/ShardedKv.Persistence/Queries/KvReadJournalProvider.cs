using Akka.Actor;
using Akka.Configuration;
using Akka.Persistence.Query;

namespace ShardedKv.Persistence.Queries;

/// <summary>The class that the read journal's settings name.</summary>
internal sealed class KvReadJournalProvider(ExtendedActorSystem system, Config config) : IReadJournalProvider
{
    public IReadJournal GetReadJournal()
    {
        var extension = ShardedKvPersistence.Get(system);
        var writePlugin = config.GetString("write-plugin", ShardedKvPersistence.JournalPluginId);
        return system.Settings.Config.HasPath(writePlugin)
            ? new KvReadJournal(system, extension.JournalOf(system.Settings.Config.GetConfig(writePlugin)), writePlugin)
            : throw new ConfigurationException($"The read journal's write-plugin, {writePlugin}, does not exist.");
    }
}
