using ShardedKv.Backups.Points;
using ShardedKv.Core.Security;

namespace ShardedKv.Backups.Restoring;

/// <summary>The steps of a restore, for all callers: choose a backup, verify what is needed of it, and load that.
/// The methods throw <see cref="BackupException"/>.</summary>
internal sealed class RestoreJob(BackupSource source, RestoreOptions options, ShowProgress show, Func<string, Task> warn)
{
    private const int KeysShownMax = 10;

    private readonly HashSet<int>? _shards = options.Shards?.Select(shard => shard.Value).ToHashSet();
    private RestoreRun? _run;

    /// <inheritdoc cref="RestoreRun.IsOfStart"/>
    public bool IsOfStart { get; init; }

    /// <summary>Is given the id of a backup and its <see cref="OriginLines"/>, and returns why it has failed, or null.
    /// It is null if the caller records the origin itself.</summary>
    public Func<string, string[], Task<string?>>? RecordOrigin { get; init; }

    private string HoldNote => _run is { IsHolding: true }
        ? " The cluster serves nothing until the restore is complete, or you give up with `skv restore --abandon`."
        : "";

    /// <param name="cluster">The cluster that it will be restored into; null if it is only verified.</param>
    public async Task<VerifiedBackup> VerifyAsync(IBackupCluster? cluster, CancellationToken cancellation)
    {
        if (_shards is not null && options.At is null && !source.IsSingle)
        {
            throw new BackupException(
                BackupFailure.Invalid,
                $"{source.Names.Shards} needs {source.Names.At} with a time before the loss. "
                + "The newest point may already lack their keys.");
        }

        var stored = await Blocking.RunAsync(() => source.Read(options.At, options.From.Cluster, false, cancellation))
            .ConfigureAwait(false);
        return await VerifyAsync(stored, cluster, cancellation).ConfigureAwait(false);
    }

    /// <summary>The same for a backup that the caller has chosen.</summary>
    public async Task<VerifiedBackup> VerifyAsync(
        StoredBackup stored, IBackupCluster? cluster, CancellationToken cancellation)
    {
        if (options.Paused && (options.Prefix is not null || _shards is not null))
        {
            throw new BackupException(BackupFailure.Invalid, $"{source.Names.Paused} is for a restore of all keys.");
        }

        // A backup without users is refused before it is read.
        _ = UsersOf(stored);
        var needed = await NeededAsync(stored, cluster, cancellation).ConfigureAwait(false);
        var backup = await VerifiedBackup.OfAsync(stored, options, needed, show, cancellation).ConfigureAwait(false);
        if (options.Prefix is { } prefix && backup.Survey.Rows == 0)
        {
            throw new BackupException(
                BackupFailure.Refused,
                $"{stored.Name} has no {(backup.Lost is null ? "" : "sound ")}key with the prefix {prefix}. "
                + "Nothing was changed.");
        }

        if (!stored.IsConsistent)
        {
            await warn(
                "The backup's shards were copied at different instants, so it can have a part of a transaction. "
                + "If it was made with --as-is, it can also lack writes and whole shards.").ConfigureAwait(false);
        }

        if (backup is { IsAllRead: true, Lost: null, Survey.Incomplete: [_, ..] keys })
        {
            await warn(
                $"The backup lacks parts of {keys.Count} large values, which cannot be read after a restore: "
                + string.Join(", ", keys.Take(KeysShownMax))).ConfigureAwait(false);
        }

        if (_shards is null && backup.Survey.Jobs.DescribeDue(options.Paused ? null : source.Names.Paused) is { } due)
        {
            await warn(due).ConfigureAwait(false);
        }

        return backup;
    }

    public async Task<RestoreResult> LoadAsync(
        VerifiedBackup backup, IBackupCluster cluster, CancellationToken cancellation)
    {
        if (UsersOf(backup.Stored) is not { } users)
        {
            return await LoadKeysAsync(backup, cluster, cancellation).ConfigureAwait(false);
        }

        await users.CheckAsync(cluster, cancellation).ConfigureAwait(false);
        var result = await LoadKeysAsync(backup, cluster, cancellation).ConfigureAwait(false);
        try
        {
            foreach (var warning in await users.RunAsync(cluster, cancellation).ConfigureAwait(false))
            {
                await warn(warning).ConfigureAwait(false);
            }

            return result;
        }
        catch (BackupException failure)
        {
            throw new BackupException(
                failure.Failure,
                $"the keys are restored, but the users may not be: {failure.Message.TrimEnd('.')}. If they are, "
                + $"sessions have ended, and the cluster may require a login. {HowToResume(backup)}",
                failure);
        }
    }

    /// <summary>Before the first row goes into an empty cluster, has that cluster remember that it is a copy of others.
    /// That does not make its points follow theirs yet, because the restore may stay incomplete.</summary>
    private async Task RecordSourcesAsync(StoredBackup backup)
    {
        var sources = backup.Ancestors.Select(one => one.Cluster).Prepend(backup.Configuration.Cluster).Distinct();
        if (RecordOrigin is { } record
            && await record(backup.ShownId, [.. sources.Select(id => $"{id}")]).ConfigureAwait(false) is { } failure)
        {
            await warn(
                "The cluster could not record that it begins with a restore. To record it, run this restore again. "
                + $"The reason was: {failure}").ConfigureAwait(false);
        }
    }

    /// <summary>After a complete restore of a point into an empty cluster, has that cluster remember its origin.
    /// Its own points then count as newer than those of the cluster that it replaces. This comes before the users,
    /// whose restore may end the caller's login.</summary>
    private async Task RecordOriginAsync(VerifiedBackup backup, RestoreResult result)
    {
        if (RecordOrigin is { } record && result is { WasEmpty: true, Different.IsEmpty: true }
            && options is { Prefix: null, Shards: null } && backup is { Lost: null, Stored.Point: { } point }
            && await record(point, OriginLines.Of(backup.Stored.Ancestors)).ConfigureAwait(false) is { } failure)
        {
            await warn(
                "The cluster could not record where it was restored from, so a later restore from the same target will "
                + $"ask which cluster is meant. To record it, run this restore again. The reason was: {failure}")
                .ConfigureAwait(false);
        }
    }

    /// <returns>Null unless a restore of all keys leaves out users that the backup has.</returns>
    public string? UsersLeftOut(VerifiedBackup backup) =>
        options is { Users: false, Prefix: null, Shards: null }
        && backup.Stored.Access is { } access && !SavedAccess.IsEmpty(access)
            ? $"The backup also has users, roles and tokens. To restore them, run it again with {source.Names.Users}."
            : null;

    public string HowToResume(VerifiedBackup backup) => (backup.Stored.Point is { } point
        ? $"To resume, run it again with {source.Names.At} {point}."
        : "To resume, run it again.") + HoldNote;

    private UsersRestore? UsersOf(StoredBackup backup) => options.Users ? new(backup, options.Overwrite) : null;

    private async Task<RestoreResult> LoadKeysAsync(
        VerifiedBackup backup, IBackupCluster cluster, CancellationToken cancellation)
    {
        try
        {
            _run = new RestoreRun(cluster, show)
            {
                IsOfStart = IsOfStart,
                Shards = _shards,
                Warn = warn,
                BeginInEmpty = () => RecordSourcesAsync(backup.Stored),
            };
            var result = await _run.RunAsync(backup, options.Overwrite, cancellation).ConfigureAwait(false);
            await RecordOriginAsync(backup, result).ConfigureAwait(false);
            return _shards is null || result.Rows > 0 ? result : throw new BackupException(
                BackupFailure.Refused,
                $"{backup.Stored.Name} has no key of these shards. Choose a backup from before the loss.");
        }
        catch (BackupException lost) when (lost is BackupTargetException or BackupDamageException)
        {
            throw new BackupException(
                BackupFailure.Unavailable,
                $"the restore is incomplete, because {lost.Message}. {HowToResume(backup)}",
                lost);
        }
        catch (BackupException failure) when (HoldNote.Length > 0)
        {
            throw new BackupException(failure.Failure, $"{failure.Message.TrimEnd('.')}.{HoldNote}", failure);
        }
    }

    /// <returns>The backup's shards with keys for the shards that are asked for; null if that may be all.</returns>
    private async Task<HashSet<int>?> NeededAsync(
        StoredBackup backup, IBackupCluster? cluster, CancellationToken cancellation)
    {
        if (_shards is null || cluster is null)
        {
            return null;
        }

        var target = await cluster.ConfigurationAsync(cancellation).ConfigureAwait(false);
        return target.Limits.Hashing != backup.Configuration.Limits.Hashing ? null :
        [
            .. from wanted in target.Shards
               from stored in backup.Configuration.Shards
               where _shards.Contains(wanted.Shard) && stored.First < wanted.End && wanted.First < stored.End
               select stored.Shard,
        ];
    }
}
