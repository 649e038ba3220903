using System.Collections.Concurrent;
using System.Collections.Immutable;
using ShardedKv.Engine.Backups;

namespace ShardedKv.Backups.Restoring;

/// <summary>Reads the shards of the cluster that a backup is restored into.</summary>
internal sealed class TargetShards(IBackupCluster cluster, ShowProgress show)
{
    /// <summary>A node gives so many exports at once.</summary>
    private const int ExportsAtOnce = 4;

    public async Task<BackupHeader[]> HeadersAsync(ImmutableArray<RestorePlan> plans, CancellationToken cancellation)
    {
        var headers = new ConcurrentBag<BackupHeader>();
        await ShowEachAsync("looking at the cluster", plans, ReadAsync, cancellation).ConfigureAwait(false);
        return [.. headers];

        async ValueTask ReadAsync(RestorePlan plan, CancellationToken token) => headers.Add(
            await cluster.ExportAsync(plan.Target.Shard, null, HeaderAsync, token, isSummary: true)
                .ConfigureAwait(false));
    }

    /// <inheritdoc cref="ClusterContents.ReadAsync" path="/param"/>
    public async Task<ClusterContents> ContentsAsync(
        VerifiedBackup backup, IEnumerable<int> shards, bool mayHaveData, CancellationToken cancellation)
    {
        var contents = new ClusterContents(backup.Survey.Journals);
        await ForEachAsync(shards, ReadAsync, cancellation).ConfigureAwait(false);
        return contents;

        async ValueTask ReadAsync(int shard, CancellationToken token) => await cluster
            .ExportAsync(shard, null, (reader, stop) => contents.ReadAsync(shard, reader, mayHaveData, stop), token)
            .ConfigureAwait(false);
    }

    /// <summary>Counts the backup's keys that are now changed or absent.</summary>
    public async Task<long> CountChangedAsync(
        StoredBackup backup, IEnumerable<RestorePlan> plans, CancellationToken cancellation)
    {
        var changed = 0L;
        await ForEachAsync(plans, CountAsync, cancellation).ConfigureAwait(false);
        return changed;

        async ValueTask CountAsync(RestorePlan plan, CancellationToken token)
        {
            var keys = await CompareKeysAsync(backup, plan, isHeld: false, token).ConfigureAwait(false);
            Interlocked.Add(ref changed, keys.Since + keys.Wrong);
        }
    }

    /// <summary>The nodes read their shards back and sum the rows. A shard that was written to before or meanwhile
    /// holds more than the backup, and is compared key by key.</summary>
    /// <param name="isHeld">No client may have written meanwhile.</param>
    public async Task<RestoreResult> CompareAsync(
        StoredBackup backup, ImmutableArray<RestorePlan> plans, IReadOnlyDictionary<int, BackupSum> sums,
        List<int> written, bool isHeld, CancellationToken cancellation)
    {
        var different = new ConcurrentBag<ShardDifference>();
        var besides = new ConcurrentBag<ShardKeys>();
        await ShowEachAsync("verifying the cluster", plans, CompareOneAsync, cancellation).ConfigureAwait(false);
        return new RestoreResult(
            sums.Values.Sum(sum => sum.Rows), plans.Length, besides.Count(keys => keys.Wrong == 0),
            [.. different.OrderBy(difference => difference.Shard)])
        {
            Besides = besides.Aggregate(default(ShardKeys), (all, keys) => all + keys),
        };

        async ValueTask CompareOneAsync(RestorePlan plan, CancellationToken token)
        {
            var shard = plan.Target.Shard;
            var (header, sum) =
                await cluster.ExportAsync(shard, null, SumAsync, token, isSummary: true).ConfigureAwait(false);
            var isEqual = sum == sums[shard];
            if (isHeld ? !isEqual : written.Contains(shard) || header.Revision != header.Restored?.Last)
            {
                var keys = await CompareKeysAsync(backup, plan, isHeld, token).ConfigureAwait(false);
                besides.Add(keys);
                isEqual = keys.Wrong == 0;
            }

            if (!isEqual)
            {
                different.Add(new ShardDifference(shard, sums[shard], sum));
            }
        }
    }

    private static async Task<BackupHeader> HeaderAsync(ExportReader reader, CancellationToken cancellation)
    {
        while (reader.Check.Header is null)
        {
            await reader.MoveNextAsync(cancellation).ConfigureAwait(false);
        }

        return reader.Check.Header;
    }

    private static async Task<(BackupHeader Header, BackupSum Sum)> SumAsync(
        ExportReader reader, CancellationToken cancellation)
    {
        reader.Check.AcceptsSummary = true;
        while (await reader.MoveNextAsync(cancellation).ConfigureAwait(false))
        {
        }

        return (reader.Check.Header!, reader.Check.Sum);
    }

    private static Task ForEachAsync<T>(
        IEnumerable<T> shards, Func<T, CancellationToken, ValueTask> work, CancellationToken cancellation) =>
        Parallel.ForEachAsync(
            shards, new ParallelOptions { MaxDegreeOfParallelism = ExportsAtOnce, CancellationToken = cancellation },
            work);

    private Task ShowEachAsync(
        string what, ImmutableArray<RestorePlan> plans, Func<RestorePlan, CancellationToken, ValueTask> work,
        CancellationToken cancellation) => show(what, plans.Length, "shards", progress => ForEachAsync(
        plans,
        async (plan, token) =>
        {
            await work(plan, token).ConfigureAwait(false);
            progress(1);
        },
        cancellation));

    private async Task<ShardKeys> CompareKeysAsync(
        StoredBackup backup, RestorePlan plan, bool isHeld, CancellationToken cancellation)
    {
        var all = default(ShardKeys);
        foreach (var sources in plan.Sources.Chunk(backup.OpenShardsMax))
        {
            var part = plan with { Sources = [.. sources] };
            all += await cluster.ExportAsync(
                plan.Target.Shard, null,
                (reader, token) => ShardComparison.RunAsync(reader, backup, part, isHeld, token), cancellation)
                .ConfigureAwait(false);
        }

        return all;
    }
}
