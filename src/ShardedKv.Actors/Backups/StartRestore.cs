using System.Diagnostics;
using Akka.Event;
using ShardedKv.Actors.Administration;
using ShardedKv.Actors.Nodes;
using ShardedKv.Actors.Peers;
using ShardedKv.Actors.Threads;
using ShardedKv.Backups;
using ShardedKv.Backups.Points;
using ShardedKv.Backups.Restoring;
using ShardedKv.Core.Operations;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Meta;

namespace ShardedKv.Actors.Backups;

/// <summary>Carries out the restore that a cluster was founded for, while this node leads the meta group.</summary>
/// <remarks>The meta group has the chosen point, and each shard knows how many of its rows it has. So any later leader
/// goes on where this one stops.</remarks>
internal sealed class StartRestore(
    ShardedKvExtension node, NodeCondition condition, NodeCalls calls, ILoggingAdapter log)
{
    /// <summary>The status is part of the meta group's state, which every node gets with each change.</summary>
    private const int StatusCharsMax = 2_000;

    private const string StartOver = "start all nodes again with empty data directories";

    private static readonly TimeSpan LookInterval = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan ReportInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan RaiseWait = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan FirstPause = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan PauseMax = TimeSpan.FromMinutes(1);

    private readonly ClusterOrigin _origin = node.Origin;
    private volatile Func<string?>? _progress;
    private volatile string? _failure;

    /// <summary>The running attempt has chosen its point for good.</summary>
    private bool _hasBegun;

    /// <summary>A failure stays in the status during the next attempt, which will often end in the same way.</summary>
    private string? Status => (_progress?.Invoke(), _failure) switch
    {
        ({ } progress, { } failure) => $"{progress}; its last attempt has failed: {failure}",
        (null, { } failure) => $"the new cluster cannot restore its backup, and keeps trying: {failure}",
        var (progress, _) => progress,
    };

    private bool IsInCharge => condition.LeadsMetaGroup && !node.Ended.IsCompleted
        && _origin.Known is { Origin.IsAwaited: true };

    /// <summary>Call once. It ends when the cluster serves and can be entered, or with the node.</summary>
    public async Task RunAsync()
    {
        var wasRestoring = false;
        while (!await node.Ended.EndsWithinAsync(LookInterval).ConfigureAwait(false))
        {
            if (node.Access.Known.State?.Origin is { IsAwaited: false } origin)
            {
                LogEnd(origin, wasRestoring);
                if (origin.Point.Length > 0)
                {
                    await StartLogin.WarnWhileClosedAsync(condition, node.Ended, log).ConfigureAwait(false);
                }

                return;
            }

            wasRestoring = node.Access.Known.State is not null;
            if (IsInCharge)
            {
                await LeadAsync().ConfigureAwait(false);
            }
        }
    }

    private void LogEnd(OriginRecord origin, bool wasRestoring)
    {
        if (wasRestoring && origin.Point.Length > 0)
        {
            log.Info("The cluster has been restored from {0}", origin.Point);
        }
        else if (wasRestoring)
        {
            log.Info("The cluster has started empty, because the target of its backups was empty");
        }
        else if (node.Settings.StartRestore.Choice is not null)
        {
            log.Info("{0} has no effect: it applies only while a cluster is founded", StartChoice.Setting);
        }
    }

    /// <summary>The work ends with the leadership, so that it does not go on beside that of the next leader.</summary>
    private async Task LeadAsync()
    {
        (_progress, _failure) = (null, null);
        using var over = new CancellationTokenSource();
        var attempts = RetryAsync(over.Token);
        for (var reported = Stopwatch.StartNew(); IsInCharge; await Task.Delay(LookInterval).ConfigureAwait(false))
        {
            if (reported.Elapsed >= ReportInterval && Status is { } whole
                && whole[..Math.Min(whole.Length, StatusCharsMax)] is var status
                && status != _origin.Known?.Origin.Status)
            {
                reported.Restart();
                node.Propose(ClusterOrigin.ChangeOf(OriginStep.Report, status));
            }
        }

        await over.CancelAsync().ConfigureAwait(false);
        await attempts.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private async Task RetryAsync(CancellationToken cancellation)
    {
        for (var pause = FirstPause; ; pause = pause * 2 < PauseMax ? pause * 2 : PauseMax)
        {
            try
            {
                await AttemptAsync(cancellation).ConfigureAwait(false);
            }
            catch (Exception failure) when (!cancellation.IsCancellationRequested)
            {
                // A restore job's own text around a cause is for somebody who has to run it again.
                var cause = failure.InnerException as BackupException ?? failure;
                var remedy = RemedyFor(cause);

                // Health checks need no login, so they do not get the lost keys that the message names.
                var reason = cause is BackupDamageException damage ? $"{damage.File} is damaged" : cause.Message;
                (_progress, _failure) = (null, $"{reason.TrimEnd('.')}. {remedy}");
                log.Error(
                    "The restore at the cluster's start has failed, and is tried again in {0} s: {1}. {2}",
                    pause.TotalSeconds, cause.Message.TrimEnd('.'), remedy);
            }

            await Task.Delay(pause, cancellation).ConfigureAwait(false);
        }
    }

    private async Task AttemptAsync(CancellationToken cancellation)
    {
        var begun = _origin.Known!.Origin.Point;
        _hasBegun = begun.Length > 0;
        var (settings, own) = (node.Settings.StartRestore, node.Settings.Backup);
        var choice = settings.Choice ?? (_hasBegun ? StartChoice.Newest : throw Lacks(StartChoice.Setting));
        if (choice.Place is not null && own is not null)
        {
            await Blocking.RunAsync(() =>
            {
                using var target = BackupSource.Open(own.Target, null, own.Key, StartChoice.Names);
                choice.CheckTarget(target, cancellation);
            }).ConfigureAwait(false);
        }

        var place = choice.Place ?? own?.Target ?? throw Lacks("sharded-kv.backup.target");
        var source = BackupSource.Open(place, null, settings.Key ?? own?.Key, StartChoice.Names);
        try
        {
            if (await Blocking.RunAsync(() => choice.Read(source, begun, cancellation)).ConfigureAwait(false)
                is { } stored)
            {
                await RestoreAsync(source, stored, cancellation).ConfigureAwait(false);
            }
            else
            {
                await LevelRaise.RunAsync(node, FeatureLevels.Known, RaiseWait, cancellation).ConfigureAwait(false);
                await DecideAsync(OriginStep.Finish, "", cancellation).ConfigureAwait(false);
            }
        }
        finally
        {
            await Blocking.RunAsync(source.Dispose).ConfigureAwait(false);
        }
    }

    /// <summary>The point is recorded only once it is known to be sound, so that the operator can still name another.
    /// </summary>
    private async Task RestoreAsync(BackupSource source, StoredBackup stored, CancellationToken cancellation)
    {
        var (point, cluster) = (stored.ShownId, new NodeCluster(node, calls) { IsOfStart = true });
        log.Info(
            "Restoring {0} of cluster {1} from {2}", point, stored.Configuration.Cluster, source.Repository.Address);
        var steps = new RestoreProgress(log, TimeProvider.System);
        _progress = () => steps.Text is { } step ? $"the new cluster is being restored from {point} ({step})" : null;
        var options = new RestoreOptions { Paused = node.Settings.StartRestore.IsPaused };
        var job = new RestoreJob(source, options, steps.ShowAsync, warning =>
        {
            Warn(warning);
            return Task.CompletedTask;
        })
        {
            IsOfStart = true,
        };
        var users = node.Settings.StartRestore.RestoresUsers ? new UsersRestore(stored, overwrite: true) : null;
        var backup = await job.VerifyAsync(stored, cluster, cancellation).ConfigureAwait(false);

        // The users come before the choice, from which a leader without that setting could finish the restore.
        if (users is not null)
        {
            (await users.RunAsync(cluster, cancellation).ConfigureAwait(false)).ForEach(Warn);
        }
        else
        {
            await StartLogin.KeepAsync(stored, cluster, Warn, cancellation).ConfigureAwait(false);
        }

        if (await DecideAsync(OriginStep.Choose, point, cancellation).ConfigureAwait(false) != point)
        {
            return;
        }

        _hasBegun = true;

        // The release that wrote the point can then still take over, as it could in the cluster that is restored.
        var level = Math.Min(stored.Configuration.FeatureLevel, FeatureLevels.Known);
        await LevelRaise.RunAsync(node, level, RaiseWait, cancellation).ConfigureAwait(false);
        var sourceHasHadTime = _origin.AwaitSourceAsync(stored.Ancestors, cancellation);
        await NodeBackups.LoadAsync(job, backup, cluster, cancellation).ConfigureAwait(false);
        await sourceHasHadTime.ConfigureAwait(false);
        var ancestors = stored.Point is null ? [$"{stored.Configuration.Cluster}"] : OriginLines.Of(stored.Ancestors);
        var finish = ClusterOrigin.ChangeOf(OriginStep.Finish, point, ancestors);
        await RecordAsync(finish, origin => !origin.IsAwaited, cancellation).ConfigureAwait(false);

        void Warn(string warning) => log.Warning("{0}", warning);
    }

    /// <returns>The point that has been decided on, which may be the choice of another leader.</returns>
    private async Task<string> DecideAsync(OriginStep step, string point, CancellationToken cancellation)
    {
        await RecordAsync(
            ClusterOrigin.ChangeOf(step, point), origin => !origin.IsAwaited || origin.Point.Length > 0, cancellation)
            .ConfigureAwait(false);
        return _origin.Known!.Origin.Point;
    }

    private async Task RecordAsync(
        ChangeOrigin change, Func<OriginRecord, bool> isDecided, CancellationToken cancellation)
    {
        if (!await _origin.ChangeAsync(change, isDecided, cancellation).ConfigureAwait(false))
        {
            throw new TimeoutException("the meta group did not record its next step in time");
        }
    }

    private BackupException Lacks(string setting) => new(
        BackupFailure.Invalid,
        $"node {node.Settings.Node} leads the restore, but lacks {setting}. Give all nodes the same sharded-kv.backup "
        + "settings.");

    private string RemedyFor(Exception failure) => (failure as BackupException)?.Failure switch
    {
        BackupFailure.WrongKey =>
            "Correct sharded-kv.backup.encryption-key-file, and restart the nodes",
        BackupFailure.Damaged when !_hasBegun && node.Settings.StartRestore.Choice?.Place is not null =>
            $"Check the path in {StartChoice.Setting}, or name another backup, and restart the nodes",
        BackupFailure.Damaged when _hasBegun =>
            $"Repair the file, or name another point in {StartChoice.Setting} and {StartOver}",
        BackupFailure.Damaged => $"Name an earlier point in {StartChoice.Setting}, and restart the nodes",
        BackupFailure.Refused when _hasBegun =>
            $"If sharded-kv.backup.target is right, {StartOver}, and with sharded-kv.limits that fit the backup",
        BackupFailure.Refused or BackupFailure.Invalid =>
            "Restart the nodes once the settings in sharded-kv.backup are corrected",
        BackupFailure.Unavailable when node.Settings.StartRestore.Choice?.Place is { } place =>
            $"Check that all nodes run, have room on their disks, and can read {place}",
        BackupFailure.Unavailable when !_hasBegun =>
            "Check that all nodes can read sharded-kv.backup.target. For a first start, it must exist and be empty",
        _ => "Check that all nodes run, have room on their disks, and can read sharded-kv.backup.target",
    };
}
