using System.Collections.Concurrent;
using System.Collections.Immutable;
using ShardedKv.Core.Collections;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Meta;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Backups;

namespace ShardedKv.Backups.Restoring;

/// <summary>Loads a verified backup into a cluster that runs, whatever its shard map, and holds the result against the backup.</summary>
internal sealed class RestoreRun(IBackupCluster cluster, ShowProgress show)
{
    /// <summary>Written to at once, one request under way in each.</summary>
    private const int ShardsAtOnce = 16;

    private readonly TargetShards _target = new(cluster, show);

    public TimeProvider Time { get; init; } = TimeProvider.System;

    /// <summary>The shards of the target that are restored; null for all.</summary>
    public IReadOnlySet<int>? Shards { get; init; }

    public Func<string, Task> Warn { get; init; } = _ => Task.CompletedTask;

    /// <summary>Is called before the first row is written, if the cluster has no data.</summary>
    public Func<Task> BeginInEmpty { get; init; } = () => Task.CompletedTask;

    /// <summary>Whether the cluster was founded for this restore, and so waits for it already.</summary>
    public bool IsOfStart { get; init; }

    /// <summary>Whether the cluster waits for this restore, also after it has failed.</summary>
    public bool IsHolding { get; private set; }

    /// <summary>The shards that have been written to, ascending.</summary>
    /// <param name="except">Leaves out the shards in which this restore is the last that has begun.</param>
    public static List<int> WrittenOf(BackupHeader[] headers, RestoreId? except) =>
    [
        .. headers.Where(header => header.Revision.Value != 0 && (except is null || header.Restored?.Id != except))
            .Select(header => header.Shard.Value).Order(),
    ];

    /// <exception cref="BackupException">The target does not take the backup.</exception>
    public async Task<RestoreResult> RunAsync(VerifiedBackup backup, bool overwrite, CancellationToken cancellation)
    {
        var target = await cluster.ConfigurationAsync(cancellation).ConfigureAwait(false);
        var isWhole = Shards is null && backup.Survey.Prefix is null;
        RestoreRefusals.CheckCluster(backup, target, isWhole);
        if (Shards?.Except(target.Shards.Select(shard => shard.Shard)).ToList() is [var unknown, ..])
        {
            throw new BackupException(BackupFailure.Refused, $"the cluster has no shard {unknown}. Nothing was changed.");
        }

        var all = RestorePlan.For(backup, target, Time.GetUtcNow());
        var plans = all.RemoveAll(plan => Shards?.Contains(plan.Target.Shard) == false);
        var headers = await _target.HeadersAsync(plans, cancellation).ConfigureAwait(false);
        var (id, recordsLast) = OrderOf(backup, overwrite, headers);
        var written = WrittenOf(headers, id);
        IsHolding = target.HeldFor is { Length: > 0 };
        var way = IsHolding ? new Way(Holds: true, IsEmpty: !overwrite)
            : isWhole && !IsOfStart ? await ChooseAsync(backup, target, headers, id, overwrite, cancellation)
                .ConfigureAwait(false)
            : overwrite || written is [] ? new Way(Holds: false, IsEmpty: written is [])
            : throw RestoreRefusals.NotEmpty(backup, written[0]);
        if (!way.Holds && written.Count > 0)
        {
            var kept = await KeptCollectionsAsync(backup, way.NeedsAllEvents, cancellation).ConfigureAwait(false);
            plans = [.. plans.Select(plan => plan with { KeptCollections = kept })];
        }

        if (!IsHolding && way.IsEmpty && await AreEmptyAsync(all, cancellation).ConfigureAwait(false))
        {
            await (target.HeldFor is null ? BeginInEmpty() : Task.CompletedTask).ConfigureAwait(false);
        }
        else if (!IsHolding && overwrite)
        {
            await WarnOfLaterWritesAsync(backup.Stored, plans, headers, cancellation).ConfigureAwait(false);
        }

        // A node may be about to delete the very parts that the restore brings back.
        var mayBeCleaned = backup.Survey.HasLargeValues && written.Count > 0 && !way.IsEmpty && target.HeldFor is null;
        await using var paused = mayBeCleaned
            ? await cluster.PauseCleaningAsync(cancellation).ConfigureAwait(false)
            : null;
        if (way.Holds && !IsHolding)
        {
            await new RestoreHold(cluster, target.FeatureLevel, show, Time)
                .BeginAsync(backup, plans, overwrite, cancellation).ConfigureAwait(false);
            IsHolding = true;
            headers = await _target.HeadersAsync(plans, cancellation).ConfigureAwait(false);
        }

        plans = [.. plans.Select(plan => plan.Following(headers))];
        var size = new RestoreRequestSize(mayGrow: way.Holds || (way.IsEmpty && Shards is null));
        var mayBeWritten = overwrite || way.Holds || written.Count > 0;
        var (sums, keys) = await LoadAsync(backup, plans, id, mayBeWritten, recordsLast, size, cancellation)
            .ConfigureAwait(false);
        var result = await _target.CompareAsync(backup.Stored, plans, sums, written, way.Holds, cancellation)
            .ConfigureAwait(false);
        if (way.Holds)
        {
            await ReleaseAsync(backup.Stored, result, cancellation).ConfigureAwait(false);
        }

        // A migration that has begun during a stalled restore has missed the values that came later.
        var mayBeMigrated = backup.Survey.Journals.HasGlobalIndexes && !way.Holds && !IsOfStart;
        if (mayBeMigrated
            || (backup.Survey.Journals.HasCollections && (Shards is not null || !backup.Stored.IsConsistent)))
        {
            await cluster.MendCollectionsAsync(cancellation).ConfigureAwait(false);
        }

        return result with { Keys = keys, WasEmpty = way.IsEmpty };
    }

    /// <summary>Decides how all keys of a backup go into a cluster that serves.</summary>
    /// <remarks>An application's backup is loaded under a hold, even into an empty cluster, because the application
    /// may start meanwhile. One that is all there needs no hold, because nothing is written again. An abandoned one is
    /// not resumed, because the application has acted on its part.</remarks>
    private async Task<Way> ChooseAsync(
        VerifiedBackup backup, ConfigurationDocument target, BackupHeader[] headers, RestoreId id, bool overwrite,
        CancellationToken cancellation)
    {
        var isOfApplication = backup.Survey.IsOfApplication;
        var isAllThere = RowsOf(id) >= backup.Survey.Rows;
        var holds = target.HeldFor is not null
            || (isOfApplication && target.FeatureLevel >= FeatureLevels.HeldRestores && !isAllThere);
        var written = WrittenOf(headers, holds ? null : id);
        if (written.Count == 0 || (overwrite && !isOfApplication))
        {
            return new(holds, IsEmpty: written.Count == 0);
        }

        var contents = await _target.ContentsAsync(backup, written, overwrite, cancellation).ConfigureAwait(false);
        var isInUse = overwrite ? contents.UsedJournal is not null : contents.ShardWithData is not null;
        var earlier = OrderOf(backup, overwrite: false, headers).Id;
        if (isInUse && holds && target.HeldFor is null && RowsOf(earlier) is > 0 and var rows
            && rows < backup.Survey.Rows)
        {
            throw RestoreRefusals.Abandoned();
        }

        RestoreRefusals.CheckContents(backup, contents, overwrite, target.FeatureLevel);
        holds &= contents.UsedJournal is null || target.HeldFor is not null;
        if (!holds && isOfApplication)
        {
            RestoreRefusals.CheckWithoutHold(backup, contents, target.FeatureLevel);
        }

        return new(holds, IsEmpty: contents.ShardWithData is null)
        {
            NeedsAllEvents = contents is { UsedJournal: not null, RecoveredJournal: not null }
                && target.FeatureLevel >= FeatureLevels.HeldRestores,
        };

        long RowsOf(RestoreId one) => headers.Sum(header => header.Restored?.Id == one ? header.Restored.Rows : 0);
    }

    /// <summary>Checks that the backup can be mixed with what the cluster has.</summary>
    /// <returns>The collections that keep their definitions.</returns>
    private async Task<ImmutableHashSet<string>> KeptCollectionsAsync(
        VerifiedBackup backup, bool needsAllEvents, CancellationToken cancellation)
    {
        if (await backup.Survey.Journals.FindDivergedAsync(cluster, needsAllEvents, cancellation).ConfigureAwait(false)
            is { } journal)
        {
            throw RestoreRefusals.OtherEvents(journal);
        }

        // A restore of single shards repairs a loss, so it must not be refused.
        var shared = await backup.Survey.Journals.SharedCollectionsAsync(cluster, cancellation).ConfigureAwait(false);
        return Shards is null && shared is [var (collection, _), ..]
            ? throw RestoreRefusals.SharedCollection(collection)
            : [.. shared.Where(one => one.Layout != CollectionLayout.Global).Select(one => one.Name)];
    }

    private async Task ReleaseAsync(StoredBackup backup, RestoreResult result, CancellationToken cancellation)
    {
        if (result.Different is [var first, ..])
        {
            throw new BackupException(
                BackupFailure.Refused,
                $"{result.Different.Length} shards, such as shard {first.Shard}, differ from the backup, so a client "
                + "has written to them during the restore. Stop it, and run this again with "
                + $"{backup.Names.Overwrite}.");
        }

        await cluster.HoldAsync(backup.HoldName, isOn: false, cancellation).ConfigureAwait(false);
        IsHolding = false;
    }

    /// <summary>An interrupted restore continues by counting rows, so each order of the rows has its own id. One that
    /// an earlier version began continues in that version's order.</summary>
    private static (RestoreId Id, bool RecordsLast) OrderOf(
        VerifiedBackup backup, bool overwrite, BackupHeader[] headers)
    {
        var inFileOrder = new RestoreId(backup.Stored.Id);
        if (overwrite)
        {
            return (new RestoreId(Guid.NewGuid()), true);
        }

        return backup.Survey.HasLargeValues && headers.All(header => header.Restored?.Id != inFileOrder)
            ? (new RestoreId(RequestId.FromText($"{backup.Stored.Id:n} records last").Value), true)
            : (inFileOrder, false);
    }

    /// <summary>A restore of some shards does not depend on the others, so one that does not answer counts as used.
    /// </summary>
    private async Task<bool> AreEmptyAsync(ImmutableArray<RestorePlan> all, CancellationToken cancellation)
    {
        var others = all.RemoveAll(plan => Shards?.Contains(plan.Target.Shard) != false);
        try
        {
            return others.IsEmpty || Array.TrueForAll(
                await _target.HeadersAsync(others, cancellation).ConfigureAwait(false),
                header => header.Revision.Value == 0);
        }
        catch (BackupException)
        {
            return false;
        }
    }

    /// <summary>A restore that overwrites begins anew each time, although its caller may mean to resume one that has in
    /// fact finished. It cannot be refused, because scripts reset a cluster in this way.</summary>
    private async Task WarnOfLaterWritesAsync(
        StoredBackup backup, ImmutableArray<RestorePlan> plans, BackupHeader[] headers, CancellationToken cancellation)
    {
        var used = headers.Where(header => header.Restored is { } mark && header.Revision != mark.Last)
            .Select(header => header.Shard.Value).ToHashSet();
        var changed = await _target
            .CountChangedAsync(backup, plans.Where(plan => used.Contains(plan.Target.Shard)), cancellation)
            .ConfigureAwait(false);
        if (changed > 0)
        {
            await Warn(
                $"The cluster was restored before, and has been written to since. {backup.Names.Overwrite} does not "
                + $"resume that restore: it replaces {changed} keys that are now changed or absent.")
                .ConfigureAwait(false);
        }
    }

    private async Task<(IReadOnlyDictionary<int, BackupSum> Sums, long Keys)> LoadAsync(
        VerifiedBackup backup, ImmutableArray<RestorePlan> plans, RestoreId id, bool overwrite, bool recordsLast,
        RestoreRequestSize size, CancellationToken cancellation)
    {
        var sums = new ConcurrentDictionary<int, BackupSum>();
        var keys = 0L;
        await show("restoring", Shards is null ? backup.Survey.Rows : 0, "rows", async progress =>
        {
            var shards = plans.ToDictionary(
                plan => plan.Target.Shard,
                plan => new ShardRestorer(cluster, backup.Stored, plan, id, overwrite, size, progress));
            var atOnce =
                new ParallelOptions { MaxDegreeOfParallelism = ShardsAtOnce, CancellationToken = cancellation };
            await Parallel.ForEachAsync(shards, atOnce, async (shard, token) =>
                sums[shard.Key] = await shard.Value.RunAsync(recordsLast, token).ConfigureAwait(false))
                .ConfigureAwait(false);
            await Parallel.ForEachAsync(shards.Values, atOnce, (shard, token) => shard.FinishAsync(token))
                .ConfigureAwait(false);
            keys = shards.Values.Sum(shard => shard.Keys);
        }).ConfigureAwait(false);
        return (sums, keys);
    }

    /// <param name="Holds">Whether the cluster serves nothing during the restore.</param>
    /// <param name="IsEmpty">Whether it has no data. It may have what an application writes at its start.</param>
    private readonly record struct Way(bool Holds, bool IsEmpty)
    {
        /// <summary>Whether actors have recovered, so that the restore must not add events.</summary>
        public bool NeedsAllEvents { get; init; }
    }
}

/// <param name="Skipped">Shards that clients wrote to before or while the restore ran, and so not compared as a whole.</param>
internal sealed record RestoreResult(long Rows, int Shards, int Skipped, ImmutableArray<ShardDifference> Different)
{
    /// <summary>The restored rows without the parts of large values.</summary>
    public long Keys { get; init; }

    /// <summary>Whether the shards had no other data than that of this restore when it began.</summary>
    public bool WasEmpty { get; init; }

    /// <summary>The backup's keys in those shards.</summary>
    public ShardKeys Besides { get; init; }
}

internal sealed record ShardDifference(int Shard, BackupSum Expected, BackupSum Found);
