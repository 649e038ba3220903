using ShardedKv.Actors.Settings;
using ShardedKv.Backups;
using ShardedKv.Backups.Points;
using ShardedKv.Backups.Restoring;
using ShardedKv.Backups.Scheduling;
using ShardedKv.Backups.Targets;
using ShardedKv.Core.Operations;

namespace ShardedKv.Actors.Backups;

/// <summary>The settings of scheduled backups, from <c>sharded-kv.backup</c>.</summary>
/// <param name="Key">Null if backups are not encrypted.</param>
internal sealed record BackupSettings(string Target, BackupKey? Key, BackupPolicy Policy)
{
    private static readonly TimeSpan DurationMin = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan DurationMax = TimeSpan.FromDays(36_500);

    /// <summary>Null if a cluster that this node helps to found may start empty.</summary>
    public StartChoice? RestoreOnStart { get; init; }

    /// <summary>Whether a restore at the start also restores the users, roles and tokens.</summary>
    public bool RestoresUsersOnStart { get; init; }

    /// <returns>Null if no target is set.</returns>
    /// <exception cref="SettingsException">A value is not valid, or the key cannot be read.</exception>
    public static BackupSettings? Read(SettingsReader read)
    {
        const string reread = "backup.reread-every";
        const string restore = "backup.restore-on-start";
        var settings = new BackupSettings(read.Text("backup.target"), null, new BackupPolicy(
            Duration(read, "backup.interval"),
            Duration(read, "backup.keep-for"),
            Duration(read, "backup.full-every"),
            read.OneOf<TimeSpan?>(reread, "off, or 1 second to 100 years", text =>
                text.Equals("off", StringComparison.OrdinalIgnoreCase) ? null : Duration(read, reread)),
            read.Bytes("backup.bytes-per-second", 1_024, 1L << 40))
        {
            UnencryptedUsers = read.Switch("backup.unencrypted-users"),
        })
        {
            RestoresUsersOnStart = read.Switch("backup.restore-users-on-start"),
            RestoreOnStart = read.OneOf(
                restore,
                "off, on, at least four digits from the beginning of a cluster's id, or the id of a restore point",
                text => StartChoice.Parse(text) ?? (read.Switch(restore) ? StartChoice.Newest : null)),
        };
        if (settings.Target.Length == 0)
        {
            return settings.RestoreOnStart is null
                ? null
                : throw new SettingsException(read.Path(restore), $"needs {read.Path("backup.target")}");
        }

        const string keyFile = "backup.encryption-key-file";
        try
        {
            BackupTargets.Open(settings.Target).Dispose();
            return read.FilePath(keyFile) is { Length: > 0 } path
                ? settings with { Key = BackupKey.Load(path) }
                : settings;
        }
        catch (BackupException failure)
        {
            throw new SettingsException(
                read.Path(failure is BackupKeyException ? keyFile : "backup.target"),
                $"cannot be used: {failure.Message}");
        }
    }

    private static TimeSpan Duration(SettingsReader read, string key) =>
        read.Duration(key) is var value && value >= DurationMin && value <= DurationMax
            ? value
            : throw new SettingsException(read.Path(key), $"must be 1 second to 100 years, but is {value}");
}
