using System.Collections.Immutable;
using Akka.Event;
using ShardedKv.Actors.Peers;
using ShardedKv.Backups;
using ShardedKv.Backups.Restoring;
using ShardedKv.Backups.Single;
using ShardedKv.Backups.Writing;
using ShardedKv.Core.Operations;
using ShardedKv.Core.Requests;
using ShardedKv.Storage.Files;

namespace ShardedKv.Actors.Backups;

/// <summary>The backup methods of <see cref="IClusterOperator"/> on a node. They throw <see cref="BackupException"/>.
/// </summary>
internal sealed class NodeBackups
{
    private readonly ShardedKvExtension _node;
    private readonly ILoggingAdapter _log;

    public NodeBackups(ShardedKvExtension node, NodeCalls calls, ILoggingAdapter log)
    {
        (_node, _log, Cluster) = (node, log, new NodeCluster(node, calls));
        _ = new ExportCalls(node, calls);
        RelayedExports = new RelayedExports(Cluster, calls);
    }

    public NodeCluster Cluster { get; }

    public RelayedExports RelayedExports { get; }

    public async Task<BackupInfo> BackUpAsync(BackupOptions options, CancellationToken cancellation)
    {
        if (options.Directory is not { } path)
        {
            return _node.Settings.Backup is not null
                ? await Cluster.TakePointAsync(options, cancellation).ConfigureAwait(false)
                : throw new BackupException(
                    BackupFailure.Refused,
                    "sharded-kv.backup.target is not set. Set it, or make a single backup in a directory.");
        }

        var given = GivenPath.Of(path);
        if (string.IsNullOrWhiteSpace(path) || given.Fault is not null)
        {
            throw new BackupException(BackupFailure.Invalid, $"BackupOptions.Directory {given.Fault ?? "is empty"}.");
        }

        var directory = await Blocking.RunAsync(() => BackupDirectory.Create(given.Path)).ConfigureAwait(false);
        var layout = new SingleLayout(Cluster, directory)
        {
            Access = options.Users ? await Cluster.SaveUsersAsync(cancellation).ConfigureAwait(false) : null,
        };
        var manifest = await new BackupWriter(Cluster, Progress.Unseen, _ => Task.CompletedTask)
            .RunAsync(layout, cancellation).ConfigureAwait(false);
        var made = manifest.Describe() with
        {
            Warning = _node.Settings.Backup?.Key is null ? null : BackupDirectory.NotEncrypted,
        };
        return layout.Incomplete is not [var key, ..] ? made : made with
        {
            Keys = null,
            NewBytes = null,
            HasUsers = false,
            Fault = $"lacks parts of {layout.Incomplete.Count} large values, such as {key}",
        };
    }

    public Task<IReadOnlyList<BackupInfo>> ListAsync(
        BackupLocation location, int limit, CancellationToken cancellation) =>
        Blocking.RunAsync<IReadOnlyList<BackupInfo>>(() =>
        {
            using var source = Open(location);
            return source.IsEmpty(cancellation)
                ? []
                : [.. source.List(location.Cluster, limit, cancellation).Backups.AsEnumerable().Reverse()];
        });

    /// <param name="loads">False only verifies the backup.</param>
    public async Task<RestoreReport> RestoreAsync(RestoreOptions options, bool loads, CancellationToken cancellation)
    {
        var (source, warnings) = (Open(options.From), ImmutableArray<string>.Empty);
        try
        {
            var progress = new RestoreProgress(_log, TimeProvider.System);
            var job = new RestoreJob(source, options, progress.ShowAsync, warning =>
            {
                warnings = warnings.Add(warning);
                return Task.CompletedTask;
            })
            {
                RecordOrigin = async (point, ancestors) =>
                    (await _node.Origin.AdoptAsync(point, ancestors, cancellation).ConfigureAwait(false)
                        as Unavailable)?.Reason,
            };
            var backup = await job.VerifyAsync(loads || options.Shards is not null ? Cluster : null, cancellation)
                .ConfigureAwait(false);
            var result = loads ? await LoadAsync(job, backup, Cluster, cancellation).ConfigureAwait(false) : null;
            return new RestoreReport
            {
                Backup = backup.Stored.ShownId,
                Time = backup.Stored.Taken,
                Keys = result?.Keys ?? backup.Survey.Keys,
                Lost = backup.Lost,
                Warnings = loads && job.UsersLeftOut(backup) is { } hint ? warnings.Add(hint) : warnings,
            };
        }
        finally
        {
            await Blocking.RunAsync(source.Dispose).ConfigureAwait(false);
        }
    }

    public static async Task<RestoreResult> LoadAsync(
        RestoreJob job, VerifiedBackup backup, NodeCluster cluster, CancellationToken cancellation)
    {
        var result = await job.LoadAsync(backup, cluster, cancellation).ConfigureAwait(false);
        return result.Different is not [var different, ..] ? result : throw new BackupException(
            BackupFailure.Refused,
            $"after the restore, {result.Different.Length} shards differ from the backup. Shard {different.Shard} has "
            + $"{different.Found}, and the backup has {different.Expected}.");
    }

    public BackupSource Open(BackupLocation location)
    {
        var own = _node.Settings.Backup;
        var target = location.Target ?? own?.Target ?? throw new BackupException(
            BackupFailure.Invalid, "sharded-kv.backup.target is not set. Set it, or give BackupLocation.Target.");
        return BackupSource.Open(
            target, location.EncryptionKeyFile, target == own?.Target ? own.Key : null, OptionNames.Code);
    }
}
