using Akka.Actor;
using Akka.Persistence.Sql.Config;
using ShardedKv.Actors.Settings;
using ShardedKv.Storage;

namespace ShardedKv.Actors.Journals;

/// <summary>Gives a node's journal its place in the data directory, and keeps the node on the journal that has its events: started on an
/// empty one it would have forgotten its votes.</summary>
internal static class NodeJournal
{
    /// <exception cref="SettingsException">The directory's events are in a journal of another kind, or would go into the application's database.</exception>
    /// <exception cref="DataDirectoryException">The journal that the directory had is not there, or the SQLite journal cannot be used.</exception>
    /// <exception cref="LogException">The segmented log cannot be made.</exception>
    public static void Prepare(ExtendedActorSystem system, DataDirectory directory, JournalKind kind)
    {
        Check(directory, kind);

        // What the settings say goes before it.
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

    /// <returns>Null where the journal is another.</returns>
    public static string? LogDirectory(ExtendedActorSystem system, JournalKind kind) => kind == JournalKind.SegmentedLog
        ? SegmentedLogSettings.Read(system.Settings.Config.GetConfig(SegmentedLogSettings.Section), SegmentedLogSettings.Section).Directory
        : null;

    private static void Check(DataDirectory directory, JournalKind kind)
    {
        // Directories of before the kind was recorded: all of them had SQL journals.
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

    // Made before the directory says that it is there, so that one that is missing later was lost.
    private static void PrepareLog(ExtendedActorSystem system, DataDirectory directory)
    {
        var settings = SegmentedLogSettings.Read(system.Settings.Config.GetConfig(SegmentedLogSettings.Section), SegmentedLogSettings.Section);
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

    // The plugin takes a DataOptionsSetup for all journals of the system, whatever their settings say.
    private static void PrepareSql(ExtendedActorSystem system, JournalKind kind)
    {
        var setup = system.Settings.Setup;
        var own = setup.Get<MultiDataOptionsSetup>() is { HasValue: true } several && several.Value.TryGetDataOptionsFor(kind.PluginId, out var options) ? options : null;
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
            SqliteJournalFile.Prepare(own?.ConnectionOptions.ConnectionString ?? system.Settings.Config.GetString($"{kind.PluginId}.connection-string"));
        }
    }
}
