using Akka.Actor;
using Akka.Persistence.Sql.Config;
using ShardedKv.Actors.Settings;
using ShardedKv.Storage;
using ShardedKv.Storage.Directories;
using ShardedKv.Storage.Logs;

namespace ShardedKv.Actors.Journals;

/// <summary>
/// Sets up the journal plugin that stores a node's Raft log, in the node's data directory by default. It refuses to
/// switch to another kind of journal, because a node that started with an empty one would forget its votes.
/// </summary>
internal static class NodeJournal
{
    /// <exception cref="SettingsException">The directory was written with another kind of journal, or the events would
    /// go into the application's database.</exception>
    /// <exception cref="DataDirectoryException">The directory's segmented log is missing, or the SQLite journal cannot
    /// be used.</exception>
    /// <exception cref="LogException">The segmented log cannot be created.</exception>
    public static void Prepare(ExtendedActorSystem system, DataDirectory directory, JournalKind kind)
    {
        Check(directory, kind);

        // These paths are only fallbacks, so explicit settings override them.
        system.Settings.InjectTopLevelFallback(ShardedKvSettings.Defaults
            .WithText($"{JournalKind.Sqlite.PluginId}.connection-string", $"Data Source={directory.JournalPath}")
            .WithText($"{SegmentedLogSettings.Section}.directory", directory.LogPath));
        if (kind == JournalKind.SegmentedLog)
        {
            PrepareLog(system, directory);
        }
        else if (kind != JournalKind.Application)
        {
            PrepareSql(system, kind);
        }

        directory.SaveJournal(kind.Name);
    }

    /// <returns>The segmented log's directory, or null if the node uses another kind of journal.</returns>
    public static string? LogDirectory(ExtendedActorSystem system, JournalKind kind) =>
        kind == JournalKind.SegmentedLog ? LogSettings(system).Directory : null;

    private static SegmentedLogSettings LogSettings(ExtendedActorSystem system) => SegmentedLogSettings.Read(
        system, system.Settings.Config.GetConfig(SegmentedLogSettings.Section), SegmentedLogSettings.Section);

    private static void Check(DataDirectory directory, JournalKind kind)
    {
        // Older versions did not record the kind of journal, and all of them used SQL journals.
        var recorded = directory.Journal ?? (File.Exists(directory.JournalPath) ? JournalKind.Sqlite.Name : null);
        if (recorded is not null && recorded != kind.Name)
        {
            throw new SettingsException(
                JournalKind.Key,
                $"is '{kind}', but the data directory '{directory.Path}' uses the journal '{recorded}'; "
                + $"set it to {recorded}, or rejoin the node with an empty data directory");
        }

        if (recorded is null && kind == JournalKind.SegmentedLog && directory.ReplicaRecords.Count > 0)
        {
            throw new SettingsException(
                JournalKind.Key,
                $"is '{kind}', but the replicas in the data directory '{directory.Path}' use another journal; set it "
                + "to the kind that they were written with (sqlite, postgresql or application), "
                + "or rejoin the node with an empty data directory");
        }
    }

    // The log is created before the data directory records its kind. If the log is missing later, it must therefore
    // have been lost.
    private static void PrepareLog(ExtendedActorSystem system, DataDirectory directory)
    {
        var settings = LogSettings(system);
        if (SegmentedLog.Exists(settings.Directory))
        {
            return;
        }

        if (directory.Journal is not null && directory.ReplicaRecords.Count > 0)
        {
            throw new DataDirectoryException(
                DataDirectoryRefusal.Damaged,
                settings.Directory,
                "it has no segment files, although this node's replicas stored their events there",
                $"Correct {SegmentedLogSettings.Section}.directory, or rejoin the node with an empty data directory");
        }

        SegmentedLog.Open(settings.Directory, settings.Options).Dispose();
    }

    // Akka.Persistence.Sql applies a DataOptionsSetup to every journal of the actor system, whatever their settings
    // say.
    private static void PrepareSql(ExtendedActorSystem system, JournalKind kind)
    {
        var setup = system.Settings.Setup;
        var own = setup.Get<MultiDataOptionsSetup>() is { HasValue: true } several
            && several.Value.TryGetDataOptionsFor(kind.PluginId, out var options)
            ? options
            : null;
        if (own is null && setup.Get<DataOptionsSetup>().HasValue)
        {
            throw new SettingsException(
                JournalKind.Key,
                $"is '{kind}', but the application's DataOptionsSetup sends the events of all SQL journals, including "
                + "this node's, to the application's database; "
                + "use a MultiDataOptionsSetup that names the application's journal, or set this to segmented-log");
        }

        if (kind == JournalKind.Sqlite)
        {
            SqliteJournalFile.Prepare(
                own?.ConnectionOptions.ConnectionString
                ?? system.Settings.Config.GetString($"{kind.PluginId}.connection-string"));
        }
    }
}
