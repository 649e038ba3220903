using ShardedKv.Core.Requests;
using ShardedKv.Persistence.Access;
using ShardedKv.Persistence.Formats;
using ShardedKv.Persistence.Index;
using ShardedKv.Persistence.Projections;

namespace ShardedKv.Persistence.Deletions;

/// <summary>Drops kept events once all projections have handled them, or the disk is full. It runs beside the indexer.
/// </summary>
/// <remarks>A kept row does not know its offset. So the sweeper notes which rows exist, and how far the index has got
/// after that. When every projection has passed that offset, it has handled all of those rows.</remarks>
internal sealed class KeptEventSweeper(KeptEvents kept)
{
    private static readonly TimeSpan IntervalMax = TimeSpan.FromSeconds(5);

    /// <summary>Looking for a full disk takes a write, so it is done only in every so many rounds.</summary>
    private const int RoundsPerProbe = 4;

    private (Revision[] Revisions, long Offset)? _noted;
    private long _rounds;

    /// <summary>Runs until it is cancelled or fails.</summary>
    public static async Task RunAsync(StoreCalls store, JournalKeys keys, TimeSpan cleaningInterval)
    {
        var sweeper = new KeptEventSweeper(new KeptEvents(store with { WaitsForSpace = false }, keys));
        while (true)
        {
            await Task.Delay(cleaningInterval < IntervalMax ? cleaningInterval : IntervalMax, store.Cancellation)
                .ConfigureAwait(false);
            try
            {
                await sweeper.SweepAsync().ConfigureAwait(false);
            }
            catch (KvPersistenceException full) when (full.IsDiskFull)
            {
                // A later round finds out which partitions have no room.
            }
        }
    }

    private async Task SweepAsync()
    {
        var sizes = await kept.SizesAsync().ConfigureAwait(false);
        var used = kept.Keys.Partitions.Where(partition => sizes[partition.Number].Bytes > 0).ToList();
        if (used.Count == 0)
        {
            return;
        }

        if (_rounds++ % RoundsPerProbe == 0)
        {
            await Task.WhenAll(used.Select(DropAllIfFullAsync)).ConfigureAwait(false);
        }

        var policy = await kept.PolicyAsync().ConfigureAwait(false);
        await kept.LimitAsync(KeptEvents.BytesMaxOf(policy)).ConfigureAwait(false);
        if (policy.KeepsAlways
            || (_noted ??= await NoteAsync(sizes).ConfigureAwait(false)) is not var (revisions, offset)
            || !await HaveAllPassedAsync(offset).ConfigureAwait(false))
        {
            return;
        }

        await Task.WhenAll(used.Select(
            partition => kept.DropWhereAsync(partition, row => row.Revision <= revisions[partition.Number])))
            .ConfigureAwait(false);
        _noted = null;
    }

    /// <returns>Null if the index is held up, as it is by a full disk, which the sweeper must go on looking for.
    /// </returns>
    private async Task<(Revision[], long)?> NoteAsync((long Bytes, Revision Revision)[] sizes)
    {
        try
        {
            var indexed = await IndexProgress.CurrentAsync(kept.Store with { Timeout = IntervalMax }, kept.Keys)
                .ConfigureAwait(false);
            return (Array.ConvertAll(sizes, size => size.Revision), indexed.LastOffset);
        }
        catch (KvPersistenceException)
        {
            return null;
        }
    }

    private async Task DropAllIfFullAsync(PartitionKeys partition)
    {
        // The comparison fails, so this changes nothing. A full disk refuses it before that.
        var probe = new Transaction(
            [StoreCalls.Unchanged(partition.KeptBytes, null)], [new Increment(partition.KeptBytes, 0)], []);
        if (await kept.Store.AskAsync(probe).ConfigureAwait(false) is ReadOnly { NodeRefusesWrites: false })
        {
            await kept.DropAllAsync(partition).ConfigureAwait(false);
        }
    }

    private async Task<bool> HaveAllPassedAsync(long offset)
    {
        await foreach (var name in ProjectionRows.NamesAsync(kept.Store, kept.Keys.Name).ConfigureAwait(false))
        {
            var rows = new ProjectionRows(kept.Store, new ProjectionKeys(kept.Keys.Name, name));
            if (await rows.ReadAsync().ConfigureAwait(false) is { } stored
                && (stored.Row.Next is not null
                    || !await rows.HasPassedAsync(offset, stored, kept.Keys).ConfigureAwait(false)))
            {
                return false;
            }
        }

        return true;
    }
}
