using System.Diagnostics;
using Akka.Event;
using ShardedKv.Actors.Nodes;
using ShardedKv.Actors.Peers;
using ShardedKv.Actors.Threads;
using ShardedKv.Backups;
using ShardedKv.Backups.Points;
using ShardedKv.Backups.Scheduling;
using ShardedKv.Backups.Targets;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Operations;
using ShardedKv.Engine.Meta;
using ShardedKv.Storage.Directories;

namespace ShardedKv.Actors.Backups;

/// <summary>Measures the time for the <see cref="BackupScheduler"/>, runs it while this node leads the meta group, and
/// shares its schedule with the other nodes.</summary>
internal sealed class ScheduledBackups(
    ShardedKvExtension node, DataDirectory directory, NodeCondition condition, NodeCalls calls, BackupSettings settings,
    ILoggingAdapter log) : IBackupObserver
{
    private const string NoTarget =
        "sharded-kv.backup.target is not set there; give all nodes the same sharded-kv.backup settings";

    private static readonly TimeSpan LookInterval = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan ShareInterval = TimeSpan.FromSeconds(5);

    /// <summary>A longer step of the monotonic clock counts for this much, so that no jump of it can expire points.
    /// </summary>
    private static readonly TimeSpan StepMax = TimeSpan.FromSeconds(5);

    private readonly BackupInstruments _instruments = new(node.Meter, settings.Policy.Interval);
    private readonly PointRequests _requests = new();
    private readonly SavedSchedule _saved = new(directory, settings.Policy);
    private string _address = "";
    private long _choice;

    /// <returns>It completes when the node has ended, and the work on the target with it.</returns>
    public static Task Start(
        ShardedKvExtension node, DataDirectory directory, NodeCondition condition, NodeCalls calls, ILoggingAdapter log)
    {
        if (node.Settings.Backup is { } settings)
        {
            return new ScheduledBackups(node, directory, condition, calls, settings, log).RunAsync();
        }

        calls.Handle(NodeCallKind.BackUpShard, _ => throw new BackupTargetException(NoTarget));
        calls.Handle(NodeCallKind.BackUpNow, _ => Task.FromResult(BackupJson.Encode(condition.LeadsMetaGroup
            ? new PointAnswer(Leads: true, Failure: $"node {node.Settings.Node}: {NoTarget}")
            : new PointAnswer(Leads: false))));
        return Task.CompletedTask;
    }

    public void Succeeded(BackupInfo point, TimeSpan took)
    {
        _instruments.Succeeded(point.NewBytes ?? 0, took);
        log.Info(
            "Backed up {0} keys as restore point {1}: {2} new bytes in {3} ms, at {4}",
            point.Keys, point.Id, point.NewBytes, (long)took.TotalMilliseconds, _address);
    }

    public void Failed(string reason, TimeSpan pause)
    {
        _instruments.Failed();
        node.Backups.NoteFailure(TimeProvider.System.GetUtcNow(), reason);
        log.Warning("The scheduled backup failed, and is tried again in {0} s: {1}", pause.TotalSeconds, reason);
    }

    public void Warn(string text) => log.Warning("{0}", text);

    private async Task RunAsync()
    {
        using var ended = new CancellationTokenSource();
        using var repository = new BackupRepository(BackupTargets.Open(settings.Target), settings.Key)
        {
            Url = BackupTargets.IsUrl(settings.Target) ? settings.Target : null,
        };
        BackupScheduler scheduler = null!;
        scheduler = new BackupScheduler(
            new NodeCluster(node, calls, repository.Identity), repository, settings.Policy, this, TimeProvider.System,
            Random.Shared)
        {
            ExchangeAsync = cancellation => ExchangeAsync(scheduler, cancellation),
        };
        scheduler.Update(SavedSchedule.Read(directory.Path) ?? scheduler.Schedule);
        _address = repository.Address;
        var uploads = new ShardUploads(node, repository, settings.Policy.BytesPerSecond, ended.Token);
        Serve(scheduler, uploads);
        var (leading, lookedAt) = (Task.CompletedTask, Stopwatch.GetTimestamp());
        while (!await node.Ended.EndsWithinAsync(LookInterval).ConfigureAwait(false))
        {
            var now = Stopwatch.GetTimestamp();
            var step = Stopwatch.GetElapsedTime(lookedAt, now);
            lookedAt = now;
            scheduler.Pass(step < StepMax ? step : StepMax);
            _saved.Pass(step, scheduler);
            if (node.HistoryChoice is { IsStopped: false, Number: var choice } && choice != _choice)
            {
                _choice = choice;
                scheduler.WantPoint();
            }

            condition.BackupWarning = scheduler.Schedule.Warning(settings.Policy);
            condition.BackupNote = scheduler.Schedule.Note();
            _instruments.Found(PointId.Parse(scheduler.Schedule.Newest ?? "")?.Time);
            if (!IsInCharge())
            {
                _requests.Take()?.Answer.SetResult(new PointAnswer(Leads: false));
            }
            else if (leading.IsCompleted)
            {
                leading = LeadAsync(scheduler);
            }
        }

        await ended.CancelAsync().ConfigureAwait(false);
        await uploads.Running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await Task.WhenAll(leading, _saved.Saving).ConfigureAwait(false);
    }

    private bool IsInCharge() => condition.LeadsMetaGroup && !node.Ended.IsCompleted
        && condition.Access.State is { Configurations.IsEmpty: false, Origin.IsRestoring: false };

    private void Serve(BackupScheduler scheduler, ShardUploads uploads)
    {
        calls.Handle(NodeCallKind.BackUpShard, uploads.WriteAsync);
        calls.Handle(NodeCallKind.BackUpNow, async body => BackupJson.Encode(
            await _requests.AnswerAsync(BackupJson.Decode<PointCall>(body), IsInCharge()).ConfigureAwait(false)));
        calls.Handle(NodeCallKind.BackupSchedule, async body =>
        {
            Action<BackupSchedule> take = condition.LeadsMetaGroup ? scheduler.Learn : scheduler.Update;
            take(BackupJson.Decode<BackupSchedule>(body));

            // An answer with the own points says that they are on this node's disk.
            var isSaved = !node.Ended.IsCompleted && await _saved.SaveOwnAsync(scheduler).ConfigureAwait(false);
            return BackupJson.Encode(isSaved ? scheduler.Schedule : scheduler.Schedule with { Own = null });
        });
    }

    /// <summary>The work ends with the leadership, so that it does not go on beside that of the next leader.</summary>
    private async Task LeadAsync(BackupScheduler scheduler)
    {
        using var over = new CancellationTokenSource();
        var (attempt, reread, sharing) = (Task.CompletedTask, Task.CompletedTask, Task.CompletedTask);
        var sign = Task.CompletedTask;
        BackupSchedule? shared = null;
        scheduler.Lead();
        for (var isNew = true; IsInCharge(); isNew = false)
        {
            if (attempt.IsCompleted && _requests.Take() is var request
                && (request is not null || isNew || scheduler.IsAttemptDue))
            {
                attempt = AttemptAsync(scheduler, request, over.Token);
            }

            if (reread.IsCompleted && scheduler.IsRereadDue)
            {
                reread = scheduler.RereadAsync(over.Token);
            }

            if (sign.IsCompleted && scheduler.IsSignDue)
            {
                sign = scheduler.LeaveSignAsync(over.Token);
            }

            // A leader that has just started knows less than the others until it has looked at the target.
            if (sharing.IsCompleted && scheduler.Schedule is ({ Newest: not null } or { Failures: > 0 }) and var news
                && ((news.Newest, news.Failures) != (shared?.Newest, shared?.Failures)
                    || news.Now - shared!.Now >= ShareInterval))
            {
                shared = news;
                sharing = Task.WhenAll(condition.Access.State!.Nodes.Keys.Where(other => other != node.Settings.Node)
                    .Select(other => ShareAsync(scheduler, other, over.Token)));
            }

            await Task.Delay(LookInterval).ConfigureAwait(false);
        }

        await over.CancelAsync().ConfigureAwait(false);
        await Task.WhenAll(attempt, reread, sharing, sign).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <inheritdoc cref="BackupScheduler.ExchangeAsync"/>
    private async Task<bool> ExchangeAsync(BackupScheduler scheduler, CancellationToken cancellation)
    {
        var meta = condition.Access.State!;
        var answers = meta.Placements[MetaState.MetaGroup].Replicas.Select(replica => replica.Node)
            .Where(other => other != node.Settings.Node && meta.VotingNodes.ContainsKey(other))
            .Select(other => ShareAsync(scheduler, other, cancellation)).ToList();
        var missing = (answers.Count + 1) / 2;
        while (missing > 0 && answers.Count > 0)
        {
            var answer = await Task.WhenAny(answers).ConfigureAwait(false);
            answers.Remove(answer);
            missing -= await answer.ConfigureAwait(false) ? 1 : 0;
        }

        return await _saved.SaveOwnAsync(scheduler).ConfigureAwait(false) && missing == 0;
    }

    /// <returns>Whether the other node has saved the own points, and told which it knows.</returns>
    private async Task<bool> ShareAsync(BackupScheduler scheduler, NodeName other, CancellationToken cancellation)
    {
        try
        {
            var wait = calls.TimeoutAmongAll(other, TimeSpan.FromSeconds(2));
            var answer = await calls.CallAsync(
                other, NodeCallKind.BackupSchedule, BackupJson.Encode(scheduler.Schedule), wait, cancellation)
                .ConfigureAwait(false);
            var others = BackupJson.Decode<BackupSchedule>(answer);
            scheduler.Learn(others);
            return others.Own is not null;
        }
        catch (NodeCallException)
        {
            // It gets the next one.
            return false;
        }
    }

    private static async Task AttemptAsync(
        BackupScheduler scheduler, PointRequests.Request? request, CancellationToken cancellation)
    {
        var answer = new PointAnswer(Leads: false);
        try
        {
            answer = new(true, await scheduler.AttemptAsync(request?.Options, cancellation).ConfigureAwait(false));
        }
        catch (Exception failure)
        {
            answer = cancellation.IsCancellationRequested ? answer : new(true, Failure: failure.Message);
        }

        request?.Answer.SetResult(answer);
    }
}
