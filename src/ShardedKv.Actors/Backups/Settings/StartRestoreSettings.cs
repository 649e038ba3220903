using ShardedKv.Actors.Settings;
using ShardedKv.Backups.Points;
using ShardedKv.Backups.Restoring;
using ShardedKv.Core.Operations;

namespace ShardedKv.Actors.Backups;

/// <summary>The settings of the restore that a new cluster begins with, from <c>sharded-kv.backup</c>.</summary>
internal sealed record StartRestoreSettings
{
    /// <summary>Null if a cluster that this node helps to found may start empty.</summary>
    public StartChoice? Choice { get; init; }

    /// <summary>The key of the backups in <see cref="StartChoice.Place"/>; null if there is none.</summary>
    public BackupKey? Key { get; init; }

    /// <summary>Whether it also restores the users, roles and tokens.</summary>
    public bool RestoresUsers { get; init; }

    /// <inheritdoc cref="RestoreOptions.Paused"/>
    public bool IsPaused { get; init; }

    /// <exception cref="SettingsException">A value is not valid, or the key cannot be read.</exception>
    public static StartRestoreSettings Read(SettingsReader read)
    {
        const string restore = "backup.restore-on-start";
        var choice = read.OneOf(
            restore,
            "off, on, the path of a backup with a slash in it, at least four digits from the beginning of a cluster's "
            + "id, or the id of a restore point",
            text => StartChoice.Parse(text) ?? (read.Switch(restore) ? StartChoice.Newest : null));
        return choice is { Place: null } && read.Text("backup.target").Length == 0
            ? throw new SettingsException(read.Path(restore), $"needs {read.Path("backup.target")}")
            : new()
            {
                Choice = choice,
                Key = choice?.Place is null ? null : BackupSettings.KeyFor(read, restore),
                RestoresUsers = read.Switch("backup.restore-users-on-start"),
                IsPaused = read.Switch("backup.restore-paused-on-start"),
            };
    }
}
