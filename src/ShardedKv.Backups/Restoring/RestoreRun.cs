using System.Collections.Concurrent;
using System.Collections.Immutable;
using ShardedKv.Core.Backups;
using ShardedKv.Core.Collections;
using ShardedKv.Core.Groups;
using ShardedKv.Core.Meta;
using ShardedKv.Core.Requests;
using ShardedKv.Node.Http;

namespace ShardedKv.Backups.Restoring;

/// <summary>Loads a verified backup into a cluster that runs, whatever its shard map, and holds the result against the backup.</summary>
internal sealed class RestoreRun(IBackupCluster cluster, ShowProgress show)
{
    /// <summary>Looked at, or read back, at once; a node gives as many.</summary>
    private const int ExportsAtOnce = 4;

    /// <summary>Written to at once, one request under way in each.</summary>
    private const int ShardsAtOnce = 16;

    public TimeProvider Time { get; init; } = TimeProvider.System;

    /// <summary>The shards of the target that are restored; null for all.</summary>
    public IReadOnlySet<int>? Shards { get; init; }

    public Func<string, Task> Warn { get; init; } = _ => Task.CompletedTask;

    /// <summary>Is called before the first row is written, if nothing else was ever written to the cluster.</summary>
    public Func<Task> BeginInEmpty { get; init; } = () => Task.CompletedTask;

    /// <exception cref="BackupException">The target does not take the backup.</exception>
    public async Task<RestoreResult> RunAsync(VerifiedBackup backup, bool overwrite, CancellationToken cancellation)
    {
        var target = await cluster.ConfigurationAsync(cancellation).ConfigureAwait(false);
        Check(backup, target);
        if (Shards?.Except(target.Shards.Select(shard => shard.Shard)).ToList() is [var unknown, ..])
        {
            throw new BackupException(BackupFailure.Refused, $"the cluster has no shard {unknown}. Nothing was changed.");
        }

        var all = RestorePlan.For(backup, target, Time.GetUtcNow());
        var plans = all.RemoveAll(plan => Shards?.Contains(plan.Target.Shard) == false);
        var headers = await HeadersAsync(plans, cancellation).ConfigureAwait(false);
        var (id, recordsLast) = OrderOf(backup, overwrite, headers);
        var written = headers.Where(header => header.Revision.Value != 0 && header.Restored?.Id != id)
            .Select(header => header.Shard.Value).Order().ToList();
        if (!overwrite && written.Count > 0)
        {
            throw new BackupException(
                BackupFailure.Refused,
                $"the cluster is not empty: {written.Count} of its {plans.Length} shards (such as shard {written[0]}) "
                + "have been written to. Nothing was changed. "
                + $"Restore into a new cluster, or use {backup.Stored.Names.Overwrite} to replace the keys that are "
                + "in the backup.");
        }

        if (written.Count > 0
            && await backup.Survey.Journals.FindDivergedAsync(cluster, cancellation)
                .ConfigureAwait(false) is { } journal)
        {
            throw new BackupException(
                BackupFailure.Refused,
                $"the cluster's Akka.Persistence journal '{journal}' has other events or partitions than the backup's, "
                + "and a restore would mix the two. Nothing was changed. Restore into a new cluster, before the "
                + "application starts persistent actors, queries or shard regions that remember entities.");
        }

        // A restore of single shards repairs a loss, so it must not be refused.
        var shared = written.Count == 0
            ? []
            : await backup.Survey.Journals.SharedCollectionsAsync(cluster, cancellation).ConfigureAwait(false);
        if (Shards is null && shared is [var (collection, _), ..])
        {
            throw new BackupException(
                BackupFailure.Refused,
                $"the cluster and the backup both have the collection '{collection}', and a mix of the two would have "
                + "wrong indexes. Nothing was changed. "
                + "Restore into a new cluster, run 'skv collection drop' first, or restore only the collection with "
                + "'skv collection restore'.");
        }

        if (written.Count == 0 && await AreEmptyAsync(all.RemoveRange(plans), cancellation).ConfigureAwait(false))
        {
            await BeginInEmpty().ConfigureAwait(false);
        }
        else if (overwrite)
        {
            await WarnOfLaterWritesAsync(backup.Stored, plans, headers, cancellation).ConfigureAwait(false);
        }

        // A node may be about to delete the very parts that the restore brings back.
        var mayBeCleaned = backup.Survey.HasLargeValues && written.Count > 0
            && target.FeatureLevel >= FeatureLevels.Objects;
        await using var paused = mayBeCleaned
            ? await cluster.PauseCleaningAsync(cancellation).ConfigureAwait(false)
            : null;
        var kept = shared.Where(one => one.Layout != CollectionLayout.Global).Select(one => one.Name)
            .ToImmutableHashSet();
        plans = [.. plans.Select(plan => plan with { KeptCollections = kept })];
        var size = new RestoreRequestSize(mayGrow: written.Count == 0 && Shards is null);
        var (sums, keys) = await LoadAsync(backup, plans, id, overwrite, recordsLast, size, cancellation)
            .ConfigureAwait(false);
        var result = await CompareAsync(backup.Stored, plans, sums, written, cancellation).ConfigureAwait(false);
        if (backup.Survey.Journals.HasCollections && (Shards is not null || !backup.Stored.IsConsistent))
        {
            await cluster.MendCollectionsAsync(cancellation).ConfigureAwait(false);
        }

        return result with { Keys = keys, WasEmpty = written.Count == 0 };
    }

    private static void Check(VerifiedBackup backup, ConfigurationDocument target)
    {
        if (target.FeatureLevel < FeatureLevels.Restores)
        {
            throw new BackupException(
                BackupFailure.Refused,
                $"the cluster is at feature level {target.FeatureLevel}, "
                + $"and a restore needs level {FeatureLevels.Restores}. Upgrade all nodes first.");
        }

        if (backup.Survey.Journals.HasLocalIndexes && target.FeatureLevel < FeatureLevels.LocalIndexes)
        {
            throw new BackupException(
                BackupFailure.Refused,
                $"the cluster is at feature level {target.FeatureLevel}, and the backup's collections need level "
                + $"{FeatureLevels.LocalIndexes}: {FeatureLevels.Remedy}. Nothing was changed.");
        }

        if (backup.Survey.KeyBytes > target.Limits.KeyBytesMax
            || backup.Survey.ValueBytes > target.Limits.ValueBytesMax)
        {
            throw new BackupException(
                BackupFailure.Refused,
                $"the backup has keys of up to {backup.Survey.KeyBytes} "
                + $"and values of up to {backup.Survey.ValueBytes} bytes; "
                + $"the cluster allows only {target.Limits.KeyBytesMax} and {target.Limits.ValueBytesMax} bytes.");
        }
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
    private async Task<bool> AreEmptyAsync(ImmutableArray<RestorePlan> others, CancellationToken cancellation)
    {
        try
        {
            return others.IsEmpty || Array.TrueForAll(
                await HeadersAsync(others, cancellation).ConfigureAwait(false), header => header.Revision.Value == 0);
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
        var changed = 0L;
        await ForEachAsync(
            plans.RemoveAll(plan => !used.Contains(plan.Target.Shard)), ExportsAtOnce,
            async (plan, token) =>
            {
                var keys = await CompareKeysAsync(backup, plan, token).ConfigureAwait(false);
                Interlocked.Add(ref changed, keys.Since + keys.Wrong);
            },
            cancellation).ConfigureAwait(false);
        if (changed > 0)
        {
            await Warn(
                $"The cluster was restored before, and has been written to since. {backup.Names.Overwrite} does not "
                + $"resume that restore: it replaces {changed} keys that are now changed or absent.")
                .ConfigureAwait(false);
        }
    }

    private async Task<BackupHeader[]> HeadersAsync(ImmutableArray<RestorePlan> plans, CancellationToken cancellation)
    {
        var headers = new ConcurrentBag<BackupHeader>();
        await show("looking at the cluster", plans.Length, "shards", progress => ForEachAsync(plans, ExportsAtOnce, async (plan, token) =>
        {
            headers.Add(await cluster.ExportAsync(plan.Target.Shard, null, HeaderAsync, token, isSummary: true)
                .ConfigureAwait(false));
            progress(1);
        }, cancellation)).ConfigureAwait(false);
        return [.. headers];
    }

    private static async Task<BackupHeader> HeaderAsync(ExportReader reader, CancellationToken cancellation)
    {
        while (reader.Check.Header is null)
        {
            await reader.MoveNextAsync(cancellation).ConfigureAwait(false);
        }

        return reader.Check.Header;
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
            await ForEachAsync(plans, ShardsAtOnce, async (plan, token) =>
                sums[plan.Target.Shard] =
                    await shards[plan.Target.Shard].RunAsync(recordsLast, token).ConfigureAwait(false),
                cancellation).ConfigureAwait(false);
            await ForEachAsync(
                plans, ShardsAtOnce, (plan, token) => shards[plan.Target.Shard].FinishAsync(token), cancellation)
                .ConfigureAwait(false);
            keys = shards.Values.Sum(shard => shard.Keys);
        }).ConfigureAwait(false);
        return (sums, keys);
    }

    /// <summary>The nodes read their shards back and sum the rows. A shard that was written to before or meanwhile
    /// holds more than the backup, and is compared key by key.</summary>
    private async Task<RestoreResult> CompareAsync(
        StoredBackup backup, ImmutableArray<RestorePlan> plans, IReadOnlyDictionary<int, BackupSum> sums,
        List<int> written, CancellationToken cancellation)
    {
        var different = new ConcurrentBag<ShardDifference>();
        var besides = new ConcurrentBag<ShardKeys>();
        var skipped = 0;
        await show("verifying the cluster", plans.Length, "shards", progress => ForEachAsync(plans, ExportsAtOnce, async (plan, token) =>
        {
            var (header, sum) = await cluster.ExportAsync(plan.Target.Shard, null, SumAsync, token, isSummary: true)
                .ConfigureAwait(false);
            if (written.Contains(plan.Target.Shard) || header.Restored is not { } mark || header.Revision != mark.Last)
            {
                var keys = await CompareKeysAsync(backup, plan, token).ConfigureAwait(false);
                besides.Add(keys);
                if (keys.Wrong > 0)
                {
                    different.Add(new ShardDifference(plan.Target.Shard, sums[plan.Target.Shard], sum));
                }
                else
                {
                    Interlocked.Increment(ref skipped);
                }
            }
            else if (sum != sums[plan.Target.Shard])
            {
                different.Add(new ShardDifference(plan.Target.Shard, sums[plan.Target.Shard], sum));
            }

            progress(1);
        }, cancellation)).ConfigureAwait(false);
        var rows = sums.Values.Sum(sum => sum.Rows);
        return new RestoreResult(rows, plans.Length, skipped, [.. different.OrderBy(difference => difference.Shard)])
        {
            Besides = besides.Aggregate(default(ShardKeys), (all, keys) => all + keys),
        };
    }

    private async Task<ShardKeys> CompareKeysAsync(StoredBackup backup, RestorePlan plan, CancellationToken cancellation)
    {
        var all = default(ShardKeys);
        foreach (var sources in plan.Sources.Chunk(backup.OpenShardsMax))
        {
            all += await cluster.ExportAsync(
                plan.Target.Shard, null, (reader, token) => ShardComparison.RunAsync(
                    reader, backup, plan with { Sources = [.. sources] }, token), cancellation).ConfigureAwait(false);
        }

        return all;
    }

    private static async Task<(BackupHeader Header, BackupSum Sum)> SumAsync(ExportReader reader, CancellationToken cancellation)
    {
        reader.Check.AcceptsSummary = true;
        while (await reader.MoveNextAsync(cancellation).ConfigureAwait(false))
        {
        }

        return (reader.Check.Header!, reader.Check.Sum);
    }

    private static Task ForEachAsync(
        ImmutableArray<RestorePlan> plans, int atOnce, Func<RestorePlan, CancellationToken, ValueTask> work, CancellationToken cancellation) =>
        Parallel.ForEachAsync(plans, new ParallelOptions { MaxDegreeOfParallelism = atOnce, CancellationToken = cancellation }, work);
}

/// <param name="Skipped">Shards that clients wrote to before or while the restore ran, and so not compared as a whole.</param>
internal sealed record RestoreResult(long Rows, int Shards, int Skipped, ImmutableArray<ShardDifference> Different)
{
    /// <summary>The restored rows without the parts of large values.</summary>
    public long Keys { get; init; }

    /// <summary>Whether the shards had been written to only by this restore when it began.</summary>
    public bool WasEmpty { get; init; }

    /// <summary>The backup's keys in those shards.</summary>
    public ShardKeys Besides { get; init; }
}

internal sealed record ShardDifference(int Shard, BackupSum Expected, BackupSum Found);
