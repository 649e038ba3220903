using ShardedKv.Core.Security;
using ShardedKv.Http.Json;

namespace ShardedKv.Backups.Restoring;

/// <summary>Restores a backup's users, roles and tokens. The methods throw <see cref="BackupException"/>.</summary>
/// <remarks>A caller over HTTP does this after the keys, because it ends the caller's session, and may turn the
/// required login on. It calls <see cref="CheckAsync"/> before the keys.</remarks>
internal sealed class UsersRestore
{
    private readonly byte[] _content;
    private readonly bool _overwrite;

    /// <exception cref="BackupException">The backup has no users, or they cannot be read.</exception>
    public UsersRestore(StoredBackup backup, bool overwrite)
    {
        _overwrite = overwrite;
        _content = backup.Access ?? throw new BackupException(
            BackupFailure.Refused,
            $"{backup.Name} has no users, roles and tokens. A backup has them only if it is encrypted, or if they "
            + "were asked for when it was made. Nothing was changed.");
        _ = SavedAccess.Read(_content);
    }

    /// <summary>Finds out whether the cluster would refuse, and changes nothing.</summary>
    public async Task CheckAsync(IBackupCluster cluster, CancellationToken cancellation)
    {
        try
        {
            await cluster.ConfigurationAsync(cancellation).ConfigureAwait(false);
            await cluster.RestoreUsersAsync(Request(check: true), cancellation).ConfigureAwait(false);
        }
        catch (BackupException refused)
        {
            throw new BackupException(refused.Failure, $"Nothing was changed. {refused.Message}", refused);
        }
    }

    /// <returns>What the operator has to be warned of.</returns>
    public async Task<List<string>> RunAsync(IBackupCluster cluster, CancellationToken cancellation)
    {
        var answer = await cluster.RestoreUsersAsync(Request(check: false), cancellation).ConfigureAwait(false);
        List<string> warnings = [.. answer.Warnings];
        if (answer.LoginRequired)
        {
            warnings.Add("The cluster requires a login over HTTP. If you had a session, log in again.");
        }

        if (answer.UnconfirmedNodes is [_, ..] nodes)
        {
            warnings.Add(
                $"These nodes have not confirmed the restored users: {string.Join(", ", nodes)}. "
                + "Each keeps the old rules until it hears from the others.");
        }

        return warnings;
    }

    private AccessRestoreDocument Request(bool check) =>
        new() { Content = new(_content), Overwrite = _overwrite, Check = check };
}
