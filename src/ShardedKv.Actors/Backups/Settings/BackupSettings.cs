using ShardedKv.Actors.Settings;
using ShardedKv.Backups;
using ShardedKv.Backups.Points;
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

    /// <returns>Null if no target is set.</returns>
    /// <exception cref="SettingsException">A value is not valid, or the key cannot be read.</exception>
    public static BackupSettings? Read(SettingsReader read)
    {
        const string reread = "backup.reread-every";
        var settings = new BackupSettings(read.Text("backup.target"), null, new BackupPolicy(
            Duration(read, "backup.interval"),
            Duration(read, "backup.keep-for"),
            Duration(read, "backup.full-every"),
            read.OneOf<TimeSpan?>(reread, "off, or 1 second to 100 years", text =>
                text.Equals("off", StringComparison.OrdinalIgnoreCase) ? null : Duration(read, reread)),
            read.Bytes("backup.bytes-per-second", 1_024, 1L << 40))
        {
            UnencryptedUsers = read.Switch("backup.unencrypted-users"),
        });
        return settings.Target.Length == 0 ? null : settings with { Key = KeyFor(read, "backup.target") };
    }

    /// <summary>Checks a setting that names a place of backups, and reads their key.</summary>
    /// <returns>Null if they are not encrypted.</returns>
    /// <exception cref="SettingsException">The place is not valid, or the key cannot be read.</exception>
    public static BackupKey? KeyFor(SettingsReader read, string place)
    {
        const string keyFile = "backup.encryption-key-file";
        try
        {
            BackupTargets.Open(read.Text(place)).Dispose();
            return read.FilePath(keyFile) is { Length: > 0 } path ? BackupKey.Load(path) : null;
        }
        catch (BackupException failure)
        {
            throw new SettingsException(
                read.Path(failure is BackupKeyException ? keyFile : place), $"cannot be used: {failure.Message}");
        }
    }

    private static TimeSpan Duration(SettingsReader read, string key) =>
        read.Duration(key) is var value && value >= DurationMin && value <= DurationMax
            ? value
            : throw new SettingsException(read.Path(key), $"must be 1 second to 100 years, but is {value}");
}
