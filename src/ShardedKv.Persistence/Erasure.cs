using Akka.Persistence;
using ShardedKv.Core.Entities;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Persistence.Access;
using ShardedKv.Persistence.Deletions;
using ShardedKv.Persistence.Formats;
using ShardedKv.Persistence.Index;
using ShardedKv.Persistence.Projections;
using ShardedKv.Persistence.Snapshots;
using ShardedKv.Persistence.Writes;

namespace ShardedKv.Persistence;

/// <summary>Removes every row that holds the data or the name of some persistence IDs. A second run completes one that
/// was interrupted.</summary>
internal sealed class Erasure(JournalKeys keys, StoreCalls store, IndexInterest interest)
{
    private const int IdsAtOnce = 16;

    private readonly EntityWriter _writer = new(store, keys.Partitions.Length);

    /// <summary>Waits for the writes of an ID that this process has begun.</summary>
    public Func<string, Task> WhenWritten { get; init; } = _ => Task.CompletedTask;

    public async Task RunAsync(EntityKeys[] entities)
    {
        var heads = new Found?[entities.Length];
        await ForEachAsync(async place => heads[place] = await EmptyAsync(entities[place]).ConfigureAwait(false))
            .ConfigureAwait(false);

        var ids = entities.Select(entity => entity.Id).ToHashSet(StringComparer.Ordinal);
        foreach (var partition in entities.Select(entity => entity.Partition).Distinct())
        {
            await new KeptEvents(store, keys)
                .DropWhereAsync(partition, row => ids.Contains(partition.IdOfEventRow(row.Key))).ConfigureAwait(false);
        }

        // Whatever the index gets after this belongs to a new actor of the same ID.
        var indexed = await IndexProgress.CurrentAsync(store, keys, interest).ConfigureAwait(false);
        await ForEachAsync(place => ForgetAsync(entities[place], heads[place])).ConfigureAwait(false);
        await SweepAsync(keys.Index.Ids.All, ids, indexed.Ids).ConfigureAwait(false);
        await SweepAsync(keys.Index.EventPages, ids, indexed.LastOffset).ConfigureAwait(false);
        await foreach (var name in ProjectionRows.NamesAsync(store, keys.Name).ConfigureAwait(false))
        {
            await new SkippedEvents(new(store, new ProjectionKeys(keys.Name, name))).EraseAsync(ids)
                .ConfigureAwait(false);
        }

        // A copy from another plugin announces all events in the first partition.
        foreach (var partition in entities.Select(entity => entity.Partition).Union([keys.Partitions[0]]))
        {
            await WaitForTrimAsync(partition, indexed.Positions[partition.Number]).ConfigureAwait(false);
        }

        Task ForEachAsync(Func<int, Task> step) => Parallel.ForAsync(
            0, entities.Length, new ParallelOptions { MaxDegreeOfParallelism = IdsAtOnce }, (at, _) => new(step(at)));
    }

    private static KvPersistenceException Disturbed(EntityKeys entity) => new(
        $"The actor '{entity.Id}' has written while it was being erased, so the erasure is incomplete. Stop the actor, "
        + "and repeat the call.");

    /// <summary>The entity's life ends first, so that its actor can add nothing. Snapshots go last, so that an
    /// interruption leaves no events without the state before them.</summary>
    /// <returns>The head as it was before the deletions.</returns>
    private async Task<Found?> EmptyAsync(EntityKeys entity)
    {
        await WhenWritten(entity.Id).ConfigureAwait(false);
        if (await store.HeadOfAsync(entity).ConfigureAwait(false) is { Life: var life }
            && store.Level.NewLife() is not 0 and var next
            && await _writer.WriteAsync(PreparedWrite.Of(EntityChange.Life, entity, null, new(next, Ends: life), 0))
                .ConfigureAwait(false) is not null)
        {
            throw Disturbed(entity);
        }

        var head = await store.GetAsync(entity.Head).ConfigureAwait(false);
        await new EventDeletion(store, entity, fence: null, JournalSettings.UsualInlineBytesMax).RunAsync(long.MaxValue)
            .ConfigureAwait(false);
        await new SnapshotRows(store, entity).DeleteAsync(SnapshotSelectionCriteria.Latest).ConfigureAwait(false);
        return head;
    }

    private async Task ForgetAsync(EntityKeys entity, Found? head)
    {
        Put[] mark = head is not null && JournalKeys.NumberOf(head.Value.Span) is > 0 and var highest
            ? [new Put(entity.ErasedAt(highest), default)]
            : [];
        var isDone = await store.CommitAsync(
            [StoreCalls.Unchanged(entity.Head, head?.Revision)],
            [new Delete(entity.Head), new Delete(entity.DeletedTo), .. mark]).ConfigureAwait(false);
        if ((!isDone && await store.GetAsync(entity.Head).ConfigureAwait(false) is not null)
            || await store.FirstAsync(new Scan(entity.Snapshots.All)).ConfigureAwait(false) is not null)
        {
            throw Disturbed(entity);
        }
    }

    private async Task SweepAsync(KeyRange pages, HashSet<string> ids, long lastOffset)
    {
        var scan = new Scan(pages) { Limit = IndexCleaner.PagesAtOnce };
        await foreach (var rows in store.PagesAsync(scan).ConfigureAwait(false))
        {
            await IndexCleaner.RemoveAsync(store, keys.Index, rows, one =>
                one.LastOffset <= lastOffset && ids.Contains(one.PersistenceId))
                .ConfigureAwait(false);
        }
    }

    /// <summary>Outbox rows name IDs and tags too. The indexer deletes them within a second or two.</summary>
    private async Task WaitForTrimAsync(PartitionKeys partition, long indexed)
    {
        var polls = new RetryLoop(RetryPolicy.Default, store.Timeout);
        var outbox = new Scan(partition.Outbox) { Content = ScanContent.Keys };
        while (await store.PagesAsync(outbox).AnyAsync(rows => rows.Any(row => row.Revision.Value <= indexed))
            .ConfigureAwait(false))
        {
            var pause = polls.NextPause() ?? throw new KvPersistenceException(
                "The erasure is incomplete, because the indexer has not cleaned up in time. Repeat the call.");
            await Task.Delay(pause, store.Cancellation).ConfigureAwait(false);
        }
    }
}
