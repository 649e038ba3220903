using Akka.Persistence;
using Google.Protobuf;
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

namespace ShardedKv.Persistence.Repairs;

/// <summary>Removes every row that holds the data or the name of some persistence IDs. A second run completes one that
/// was interrupted.</summary>
internal sealed class Erasure(JournalKeys keys, StoreCalls store, IndexInterest interest)
{
    private const int IdsAtOnce = 16;

    private static readonly TimeSpan CatchingUpMax = TimeSpan.FromSeconds(3);

    private readonly KeptEvents _kept = new(store, keys);
    private readonly EntityWriter _writer = new(store, keys.Partitions.Length);

    /// <summary>Waits for the writes of an ID that this process has begun.</summary>
    public Func<string, Task> WhenWritten { get; init; } = _ => Task.CompletedTask;

    /// <summary>An import follows, so the entities stay held, with no events and their places in the list of IDs.
    /// </summary>
    public bool KeepsHolds { get; init; }

    public static KvPersistenceException Disturbed(EntityKeys entity) => new(
        $"Somebody else has changed '{entity.Id}' while it was being erased, so the erasure may be incomplete. Run it "
        + "again.");

    public async Task RunAsync(EntityKeys[] entities) =>
        await RunAsync(await ForEachAsync(entities, HoldAsync).ConfigureAwait(false)).ConfigureAwait(false);

    /// <param name="holds">They have been taken.</param>
    public async Task RunAsync(EntityHold[] holds)
    {
        await RepairNews.AnnounceAsync(store, keys.Index, holds).ConfigureAwait(false);
        var projections = await ProjectionRows.NamesAsync(store, keys.Name)
            .Select(name => new ProjectionRows(store, new(keys.Name, name))).ToListAsync().ConfigureAwait(false);
        await (KeepsHolds ? LetCatchUpAsync(projections) : Task.CompletedTask).ConfigureAwait(false);
        var emptied = new Dictionary<string, Emptied>(StringComparer.Ordinal);
        foreach (var some in holds.GroupBy(hold => hold.Entity.Partition))
        {
            var byId = some.ToDictionary(hold => hold.Entity.Id, StringComparer.Ordinal);
            var kept = projections is [] ? null : await _kept.FindAsync(some.Key, [.. byId.Keys]).ConfigureAwait(false);
            foreach (var one in await ForEachAsync([.. some], hold => EmptyAsync(hold, kept)).ConfigureAwait(false))
            {
                emptied[one.Hold.Entity.Id] = one;
            }

            // A later repair may have taken a hold over, and brought newer rows.
            await _kept.DropWhereAsync(some.Key, row => byId.GetValueOrDefault(some.Key.IdOfEventRow(row.Key)) is { } hold
                && (row.Revision <= hold.SeenAt || !store.Level.HasLives)).ConfigureAwait(false);
        }

        // Whatever the index gets after this belongs to a new actor of the same ID.
        var indexed = await IndexProgress.CurrentAsync(store, keys, interest).ConfigureAwait(false);
        var time = new ErasureTime
        {
            Revision = await store.ShardRevisionAsync(keys.Index.State).ConfigureAwait(false),
            Offset = indexed.LastOffset,
        };
        await ForEachAsync([.. emptied.Values], one => ForgetAsync(one, time)).ConfigureAwait(false);
        await SweepAsync(keys.Index.Ids.All, emptied, KeepsHolds ? 0 : indexed.Ids).ConfigureAwait(false);
        await SweepAsync(keys.Index.EventPages, emptied, indexed.LastOffset).ConfigureAwait(false);
        foreach (var rows in projections)
        {
            await new SkippedEvents(rows).EraseAsync([.. emptied.Keys]).ConfigureAwait(false);
        }

        // A copy from another plugin announces all events in the first partition.
        foreach (var partition in holds.Select(hold => hold.Entity.Partition).Union([keys.Partitions[0]]))
        {
            await WaitForTrimAsync(partition, indexed.Positions[partition.Number]).ConfigureAwait(false);
        }
    }

    private static async Task<TResult[]> ForEachAsync<T, TResult>(T[] items, Func<T, Task<TResult>> step)
    {
        var results = new TResult[items.Length];
        await Parallel.ForAsync(
            0,
            items.Length,
            new ParallelOptions { MaxDegreeOfParallelism = IdsAtOnce },
            async (place, _) => results[place] = await step(items[place]).ConfigureAwait(false)).ConfigureAwait(false);
        return results;
    }

    private async Task<EntityHold> HoldAsync(EntityKeys entity)
    {
        // The recovery of an entity that is held already would not end before this erasure.
        var seen = await EntityHold.ReadAsync(store, entity).ConfigureAwait(false);
        if (!seen.IsHeld && WhenWritten(entity.Id) is { IsCompleted: false } written)
        {
            await written.ConfigureAwait(false);
            seen = await EntityHold.ReadAsync(store, entity).ConfigureAwait(false);
        }

        return await seen.TakeAsync(store, keys.Index, _writer, mustBeUnchanged: false).ConfigureAwait(false)
            ?? throw Disturbed(entity);
    }

    /// <summary>The import brings the last events back as old ones, so a projection that missed them would lack them.
    /// </summary>
    private async Task LetCatchUpAsync(List<ProjectionRows> projections)
    {
        var end = (await IndexProgress.CurrentAsync(store, keys, interest).ConfigureAwait(false)).LastOffset;
        var polls = new RetryLoop(RetryPolicy.Default, CatchingUpMax);
        foreach (var rows in projections)
        {
            while (await rows.ReadAsync().ConfigureAwait(false) is { Row.IsPaused: false } stored
                && !await rows.HasPassedAsync(end, stored, keys).ConfigureAwait(false) && polls.NextPause() is { } pause)
            {
                await Task.Delay(pause, store.Cancellation).ConfigureAwait(false);
            }
        }
    }

    /// <summary>Snapshots go last, so that an interruption leaves no events without the state before them.</summary>
    /// <param name="kept">Null if the journal has no projection, so that no checksum is needed.</param>
    private async Task<Emptied> EmptyAsync(EntityHold hold, ILookup<string, KeptPlace>? kept)
    {
        var (entity, highest) = (hold.Entity, hold.Head?.Highest ?? 0);
        var deletedTo = await store.GetNumberAsync(entity.DeletedTo).ConfigureAwait(false) ?? 0;
        var (mark, lists) = (new ErasureMark(), new EventLists(keys.Index));
        if (kept is not null && hold.IsHeld)
        {
            mark.First = highest + 1;
            await AddAsync(EventRows.ReadAsync(store, entity, 1, highest).SelectMany(page => page)).ConfigureAwait(false);
            await AddAsync(_kept.ReadAsync(entity, kept[entity.Id], before: mark.First)).ConfigureAwait(false);

            // A projection may also have had events that were deleted since, with any tag.
            mark.Lists.AddRange(mark.First == 1 ? lists.Hashes : []);
        }

        try
        {
            await new EventDeletion(store, entity, hold.Fence, JournalSettings.UsualInlineBytesMax).RunAsync(highest)
                .ConfigureAwait(false);
            await (hold.Head is null
                ? Task.CompletedTask
                : new SnapshotRows(store, entity).DeleteAsync(SnapshotSelectionCriteria.Latest, hold.Fence))
                .ConfigureAwait(false);
        }
        catch (KvPersistenceException failure) when (failure.Reply is null)
        {
            throw Disturbed(entity);
        }

        return new(hold, mark, deletedTo);

        async Task AddAsync(IAsyncEnumerable<NumberedEvent> events)
        {
            await foreach (var one in events.ConfigureAwait(false))
            {
                mark.First = Math.Min(mark.First, one.SequenceNr);
                mark.Checksum = unchecked(mark.Checksum + ErasedEvents.ChecksumOf(one));
                lists.Add(one.Event);
            }
        }
    }

    private async Task<bool> ForgetAsync(Emptied emptied, ErasureTime time)
    {
        await DeleteHeadAsync(emptied, time).ConfigureAwait(false);
        await OpenRepairs.ForgetAsync(store, keys.Index, emptied.Hold.Entity).ConfigureAwait(false);
        return true;
    }

    /// <summary>That ends the hold.</summary>
    private async Task DeleteHeadAsync(Emptied emptied, ErasureTime time)
    {
        if (emptied.Hold is not { Entity: var entity, Head: { } head })
        {
            return;
        }

        emptied.Mark.Time = head.IsHeld ? time : null;
        var left = KeepsHolds ? head with { Highest = 0 } : (EntityHead?)null;
        KvRequest forget = left is null ? new Delete(entity.Head) : new Put(entity.Head, left.Value.Encode());
        Put[] mark = head.Highest > 0 ? [new Put(entity.Erasures[head.Highest], emptied.Mark.ToByteArray())] : [];
        var isDone = await store.CommitAsync(
            [new(entity.Head, new IfValue(head.Encode()))], [forget, new Delete(entity.DeletedTo), .. mark])
            .ConfigureAwait(false);

        // Without a hold, the actor can have saved a snapshot, which does not change the head.
        var isEmpty = head.IsHeld || await store.FirstAsync(new Scan(entity.Snapshots.All)).ConfigureAwait(false) is null;
        if (!isEmpty || !(isDone || (await EntityHold.ReadAsync(store, entity).ConfigureAwait(false)).Head == left))
        {
            throw Disturbed(entity);
        }
    }

    private async Task SweepAsync(KeyRange pages, Dictionary<string, Emptied> emptied, long lastOffset)
    {
        var scan = new Scan(pages) { Limit = IndexCleaner.PagesAtOnce };
        await foreach (var rows in store.PagesAsync(scan).TakeWhile(_ => lastOffset > 0).ConfigureAwait(false))
        {
            await IndexCleaner.RemoveAsync(
                store,
                keys.Index,
                rows,
                isGone: one => one.LastOffset <= lastOffset && emptied.ContainsKey(one.PersistenceId),
                isErased: one => store.Level.HasLives && one.LastSequenceNr > emptied[one.PersistenceId].DeletedTo)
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

    /// <param name="DeletedTo">Its events up to this number were gone before the erasure.</param>
    private sealed record Emptied(EntityHold Hold, ErasureMark Mark, long DeletedTo);
}
