using System.Runtime.CompilerServices;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Objects;
using ShardedKv.Core.Requests;

namespace ShardedKv.Backups.Restoring;

/// <summary>Holds a shard against the backup key by key, where clients wrote besides the restore, so that the sums of both cannot be equal. Both come in the order of keys,
/// and one row of each is held.</summary>
internal static class ShardComparison
{
    /// <param name="plan">With <see cref="StoredBackup.OpenShardsMax"/> sources at most.</param>
    /// <param name="isHeld">No client may have written since the restore began, so such a write is wrong too.</param>
    public static async Task<ShardKeys> RunAsync(
        ExportReader shard, StoredBackup backup, RestorePlan plan, bool isHeld, CancellationToken cancellation)
    {
        var keys = default(ShardKeys);
        var rows = RowsAsync(shard, cancellation).GetAsyncEnumerator(cancellation);
        await using (rows.ConfigureAwait(false))
        {
            var isMore = await NextAsync().ConfigureAwait(false);
            await foreach (var expected in MergedAsync(backup, plan, cancellation).ConfigureAwait(false))
            {
                while (isMore && rows.Current.Key.CompareTo(expected.Key) < 0)
                {
                    isMore = await NextAsync().ConfigureAwait(false);
                }

                var one = Compare(expected, isMore ? rows.Current : null, plan.Floor);
                keys += isHeld && one.Since > 0 && expected.ExpiresIn is null ? ShardKeys.OneWrong : one;
            }

            while (isHeld && isMore)
            {
                isMore = await NextAsync().ConfigureAwait(false);
            }
        }

        return keys;

        async ValueTask<bool> NextAsync()
        {
            var isMore = await rows.MoveNextAsync().ConfigureAwait(false);
            if (isHeld && isMore && rows.Current.Revision.Value > shard.Check.Header!.Restored?.Base.Value)
            {
                keys += ShardKeys.OneWrong;
            }

            return isMore;
        }
    }

    /// <param name="next">The shard's first row that is not before the expected one; null if it has none.</param>
    /// <param name="floor">Higher revisions are those of clients' writes.</param>
    private static ShardKeys Compare(BackupRow expected, BackupRow? next, Revision floor)
    {
        // The parts of a large value are not counted as keys, but a wrong one still fails the restore.
        var count = ObjectKeys.KeyCountOf(expected.Key);
        if (next is not { } found || found.Key != expected.Key || found.Revision > floor)
        {
            return new ShardKeys(Same: 0, Since: count, Wrong: 0);
        }

        return found.Revision == expected.Revision && found.Value.Span.SequenceEqual(expected.Value.Span)
            ? new ShardKeys(Same: count, Since: 0, Wrong: 0)
            : ShardKeys.OneWrong;
    }

    /// <summary>What all files have for the shard, in the order of keys.</summary>
    private static async IAsyncEnumerable<BackupRow> MergedAsync(
        StoredBackup backup, RestorePlan plan, [EnumeratorCancellation] CancellationToken cancellation)
    {
        var files = plan.Sources
            .Select(source => SourceAsync(backup, source, plan, cancellation).GetAsyncEnumerator(cancellation))
            .ToArray();
        var next = new PriorityQueue<IAsyncEnumerator<BackupRow>, Key>();
        try
        {
            foreach (var file in files)
            {
                await PassAsync(file).ConfigureAwait(false);
            }

            while (next.TryDequeue(out var file, out _))
            {
                yield return file.Current;
                await PassAsync(file).ConfigureAwait(false);
            }
        }
        finally
        {
            foreach (var file in files)
            {
                await file.DisposeAsync().ConfigureAwait(false);
            }
        }

        async ValueTask PassAsync(IAsyncEnumerator<BackupRow> file)
        {
            if (await file.MoveNextAsync().ConfigureAwait(false))
            {
                next.Enqueue(file, file.Current.Key);
            }
        }
    }

    private static async IAsyncEnumerable<BackupRow> SourceAsync(
        StoredBackup backup, int source, RestorePlan plan, [EnumeratorCancellation] CancellationToken cancellation)
    {
        await foreach (var block in backup.ReadAsync(source, cancellation).ConfigureAwait(false))
        {
            foreach (var row in block.Where(row => plan.Takes(row.Key)))
            {
                yield return row;
            }
        }
    }

    private static async IAsyncEnumerable<BackupRow> RowsAsync(
        ExportReader reader, [EnumeratorCancellation] CancellationToken cancellation)
    {
        while (await reader.MoveNextAsync(cancellation).ConfigureAwait(false))
        {
            foreach (var row in reader.Rows)
            {
                yield return row;
            }
        }
    }
}

/// <param name="Same">Keys of the backup that are as it has them.</param>
/// <param name="Since">Keys of the backup that clients have changed or deleted since it was restored.</param>
/// <param name="Wrong">Keys that are neither: a restore that did not do what it said.</param>
internal readonly record struct ShardKeys(long Same, long Since, long Wrong)
{
    public static readonly ShardKeys OneWrong = new(Same: 0, Since: 0, Wrong: 1);

    public static ShardKeys operator +(ShardKeys left, ShardKeys right) =>
        new(left.Same + right.Same, left.Since + right.Since, left.Wrong + right.Wrong);
}
