using System.Diagnostics;
using Akka.Event;
using ShardedKv.Actors.Metrics;
using ShardedKv.Actors.Nodes;
using ShardedKv.Actors.Peers;
using ShardedKv.Backups;
using ShardedKv.Core.Groups;
using ShardedKv.Core.Operations;

namespace ShardedKv.Actors.Backups;

/// <summary>Takes restore points on schedule and deletes expired ones, while this node leads the meta group.</summary>
/// <remarks>The target is the only record of what has been done. A lock or a key in the store would be a write, after
/// which a new cluster would no longer count as empty for a restore. Two nodes that both believe they lead make two
/// valid points.</remarks>
internal sealed class ScheduledBackups(
    ShardedKvExtension node, NodeCondition condition, NodeCalls calls, BackupSettings settings, ILoggingAdapter log)
{
    private static readonly TimeSpan LookInterval = TimeSpan.FromMilliseconds(250);

    private readonly TimeProvider _time = TimeProvider.System;
    private readonly BackupSchedule _schedule = new(settings.Interval);
    private readonly BackupInstruments _instruments = new(node.Meter, settings.Interval);

    public static void Start(ShardedKvExtension node, NodeCondition condition, NodeCalls calls, ILoggingAdapter log)
    {
        if (node.Settings.Backup is { } settings)
        {
            _ = new ScheduledBackups(node, condition, calls, settings, log).RunAsync();
        }
        else
        {
            calls.Handle(NodeCallKind.BackUpShard, _ => throw new BackupTargetException(
                "sharded-kv.backup.target is not set there; give all nodes the same sharded-kv.backup settings"));
        }
    }

    private async Task RunAsync()
    {
        using var ended = new CancellationTokenSource();
        using var repository = new BackupRepository(BackupTargets.Open(settings.Target), settings.Key);
        var uploads = new ShardUploads(node, repository, settings.BytesPerSecond, ended.Token);
        calls.Handle(NodeCallKind.BackUpShard, uploads.WriteAsync);
        calls.Handle(NodeCallKind.KeepCut, uploads.KeepAsync);
        var attempt = Task.CompletedTask;
        while (await Task.WhenAny(node.Ended, Task.Delay(LookInterval)).ConfigureAwait(false) != node.Ended)
        {
            if (attempt.IsCompleted && condition.LeadsMetaGroup && _schedule.IsDue(_time.GetUtcNow()))
            {
                attempt = AttemptAsync(repository, ended.Token);
            }
        }

        await ended.CancelAsync().ConfigureAwait(false);
        await attempt.ConfigureAwait(false);
    }

    private async Task AttemptAsync(BackupRepository repository, CancellationToken cancellation)
    {
        try
        {
            if (await node.MetaAsync().ConfigureAwait(false) is { Configurations.IsEmpty: false } meta)
            {
                await BackUpAsync(repository, meta.Cluster.Value, meta.FeatureLevel, cancellation)
                    .ConfigureAwait(false);
            }
        }
        catch (Exception failure)
        {
            if (!node.Ended.IsCompleted)
            {
                _instruments.Failed();
                node.Backups.NoteFailure(_time.GetUtcNow(), failure.Message);
                log.Warning(
                    "The scheduled backup failed, and is tried again in {0} s: {1}",
                    _schedule.Failed(_time.GetUtcNow()).TotalSeconds, failure.Message);
            }
        }
    }

    private async Task BackUpAsync(BackupRepository repository, Guid cluster, int level, CancellationToken cancellation)
    {
        var watch = Stopwatch.StartNew();
        var points = await Blocking.RunAsync(() => repository.Points(cluster, cancellation)).ConfigureAwait(false);
        var now = _time.GetUtcNow();
        var parent = points.LastOrDefault(point => point.Id.Time <= now);
        _schedule.Found(parent?.Id.Time);
        _instruments.Found(parent?.Id.Time);
        if (_schedule.IsCovered(now, parent?.Id.Time))
        {
            return;
        }

        if (level < FeatureLevels.Recoveries)
        {
            throw new BackupTargetException(
                $"the cluster is at feature level {level}, and scheduled backups need level "
                + $"{FeatureLevels.Recoveries}; upgrade all nodes");
        }

        var nodes = new NodeCluster(node, calls, repository.Identity);
        var layout = new PointLayout(nodes, repository, parent, settings.FullEvery, _time);
        var writing = new BackupWriter(nodes, (_, _, _, work) => work(_ => { }), _ => Task.CompletedTask)
            .RunAsync(layout, cancellation);
        await ((Task)writing).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await layout.DiscardAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        var (point, manifest) = await writing.ConfigureAwait(false);
        var added = manifest.BytesAddedBy(point.Id);
        _schedule.Succeeded(point.Id.Time);
        _instruments.Succeeded(point.Id.Time, added, watch.Elapsed);
        log.Info(
            "Backed up {0} keys as restore point {1}: {2} new bytes in {3} ms, at {4}",
            manifest.Keys, point.Id, added, watch.ElapsedMilliseconds, repository.Address);
        await PruneAsync(repository, cluster, cancellation).ConfigureAwait(false);
    }

    private async Task PruneAsync(BackupRepository repository, Guid cluster, CancellationToken cancellation)
    {
        try
        {
            await Blocking.RunAsync(() =>
            {
                var retention = Retention.Of(
                    repository.Points(cluster, cancellation), _time.GetUtcNow() - settings.KeepFor);
                repository.Prune(cluster, retention, cancellation);
            }).ConfigureAwait(false);
        }
        catch (BackupException failure)
        {
            log.Warning("Expired restore points could not be deleted: {0}", failure.Message);
        }
    }
}
