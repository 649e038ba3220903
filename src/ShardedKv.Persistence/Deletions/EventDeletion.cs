using Google.Protobuf;
using ShardedKv.Core.Entities;
using ShardedKv.Core.Objects;
using ShardedKv.Core.Requests;
using ShardedKv.Persistence.Access;
using ShardedKv.Persistence.Formats;
using ShardedKv.Persistence.Writes;

namespace ShardedKv.Persistence.Deletions;

/// <summary>Deletes the oldest events of a persistence ID. It works from the first event on, so an interruption leaves
/// no hole.</summary>
/// <remarks>A deletion that keeps events leaves <see cref="EntityKeys.DeletedTo"/> alone. So their pointers stay in
/// the index until <see cref="KeptEvents"/> has dropped them.</remarks>
/// <param name="fence">Null for a sender that has not recovered the entity.</param>
/// <param name="keeps">Whether the rows move to <see cref="PartitionKeys.KeptRows"/>, in the same transaction.</param>
internal sealed class EventDeletion(
    StoreCalls store, EntityKeys entity, EntityFence? fence, int inlineBytesMax, bool keeps = false)
{
    /// <summary>Each row takes two of a transaction's operations.</summary>
    private const int StepRowsMax = 400;

    /// <summary>A step that keeps rows ends after this, which leaves room for the longest row.</summary>
    private const int StepBytesMax = 512 << 10;

    /// <summary>Deletes events, and keeps them if the journal wants that and has room.</summary>
    /// <param name="hasProjection">This process has started a projection, which may not be stored yet.</param>
    public static async Task RunAsync(
        KeptEvents kept, EntityKeys entity, EntityFence? fence, long to, int inlineBytesMax, bool hasProjection)
    {
        if (await kept.RoomAsync(hasProjection).ConfigureAwait(false) is { } room)
        {
            try
            {
                var impatient = kept.Store with { WaitsForSpace = false };
                await new EventDeletion(impatient, entity, fence, inlineBytesMax, keeps: true)
                    .RunAsync(to, () => kept.LimitAsync(room)).ConfigureAwait(false);
                return;
            }
            catch (KvPersistenceException full) when (full.IsDiskFull)
            {
                await kept.DropAllAsync(entity.Partition).ConfigureAwait(false);
            }
        }

        await new EventDeletion(kept.Store, entity, fence, inlineBytesMax).RunAsync(to).ConfigureAwait(false);
    }

    /// <param name="afterStep">Is called after each transaction.</param>
    public async Task RunAsync(long to, Func<Task>? afterStep = null)
    {
        afterStep ??= () => Task.CompletedTask;
        to = Math.Min(to, await HighestAsync(to).ConfigureAwait(false));
        var deleted = await store.GetNumberAsync(entity.DeletedTo).ConfigureAwait(false) ?? 0;
        if (to <= deleted)
        {
            return;
        }

        var whole = new Scan(entity.Events.Between(deleted + 1, to)) { Limit = StepRowsMax };
        while (await DeleteSomeAsync(whole).ConfigureAwait(false) is { } rest)
        {
            whole = rest;
            await afterStep().ConfigureAwait(false);
        }

        while (!await TryFinishAsync(to).ConfigureAwait(false))
        {
            if (await store.GetAsync(entity.Head).ConfigureAwait(false) is null)
            {
                return;
            }
        }

        await afterStep().ConfigureAwait(false);
    }

    /// <exception cref="KvPersistenceException">The sender has outlived the entity.</exception>
    private async Task<long> HighestAsync(long to)
    {
        var found = await store.GetAsync(entity.Head).ConfigureAwait(false);
        var head = found is null ? null : EntityHead.Decode(found.Value.Span);
        var isFenced = fence is { } named
            ? !named.Admits(head, rewoundAt: default)
            : (head?.Highest ?? 0) < to && await store.GetAsync(entity.Erasures[to]).ConfigureAwait(false) is not null;
        return isFenced ? throw Refusals.Fenced(entity.Id) : head?.Highest ?? 0;
    }

    /// <returns>The listing of the rows that are left, or null if there are none.</returns>
    private async Task<Scan?> DeleteSomeAsync(Scan scan)
    {
        var page = await store.ExpectAsync<Scanned>(scan).ConfigureAwait(false);
        var transaction = new FencedTransaction(store, entity, fence);
        var (writes, next, stepBytes, keptBytes) = (transaction.Then, page.Next, 0, 0L);
        foreach (var stored in page.Rows)
        {
            writes.Add(new Delete(stored.Key));
            var (kept, bytes) = await GiveUpAsync(stored).ConfigureAwait(false);
            writes.AddRange(kept is null ? [] : [kept]);
            keptBytes += bytes;
            if (keeps && (stepBytes += (2 * stored.Key.Span.Length) + stored.Value.Length) > StepBytesMax)
            {
                next = stored.Key;
                break;
            }
        }

        // Another deletion may have shortened the first row, and given it another blob.
        transaction.If.AddRange(page.Rows.Take(1).Select(first => StoreCalls.Unchanged(first.Key, first.Revision)));
        writes.AddRange(keptBytes > 0 ? [new Increment(entity.Partition.KeptBytes, keptBytes)] : []);
        return writes.Count > 0 && !await transaction.CommitAsync().ConfigureAwait(false) ? scan
            : next is null ? null
            : scan with { After = next };
    }

    /// <summary>Decides what becomes of a row that is deleted or shortened. It is kept whole, with its blob.</summary>
    /// <returns>The write that keeps it or deletes its blob, if one is needed, and the bytes that are kept.</returns>
    private async ValueTask<(KvRequest? Write, long KeptBytes)> GiveUpAsync(ScannedRow stored)
    {
        var row = EventRow.Parser.ParseFrom(stored.Value.Span);
        var key = entity.Kept(row.Stamp, NumberedKeys.NumberOf(stored.Key));
        var blob = entity.Partition.Blob(row.Blob.Span);

        // A shortened row may have been kept when it was whole.
        if (!keeps || (row.FirstRevision > 0 && await store.GetAsync(key).ConfigureAwait(false) is not null))
        {
            return (row.HasBlob ? new Delete(blob) : null, 0);
        }

        row.KeptBytes = key.Span.Length + stored.Value.Length;
        if (row.HasBlob && await store.GetAsync(blob).ConfigureAwait(false) is { } found)
        {
            using var content = store.Store.Open(found.Value);
            row.KeptBytes += content.Length;
        }

        return (new Put(key, row.ToByteArray()), row.KeptBytes);
    }

    /// <summary>Shortens the row that has both deleted and remaining events, and records the deletion.</summary>
    /// <returns>False if another deletion has changed that row meanwhile, or the ID was erased.</returns>
    private async Task<bool> TryFinishAsync(long to)
    {
        var transaction = new FencedTransaction(store, entity, fence);
        var next = new Scan(entity.Events.Between(to)) { After = entity.Events[to], Limit = 1 };
        var isNeeded = !keeps;
        foreach (var stored in (await store.ExpectAsync<Scanned>(next).ConfigureAwait(false)).Rows)
        {
            isNeeded |= await ShortenAsync(transaction, stored, to).ConfigureAwait(false);
        }

        transaction.If.Add(new Compare(entity.Head, new IfPresent()));
        if (!keeps)
        {
            transaction.Put(entity.DeletedTo, JournalKeys.BytesOf(to));
            transaction.Put(entity.Partition.LastDeletion, []);
        }

        return !isNeeded || await transaction.CommitAsync().ConfigureAwait(false);
    }

    /// <returns>False if the row has no event up to that number.</returns>
    private async Task<bool> ShortenAsync(FencedTransaction transaction, ScannedRow stored, long to)
    {
        var row = EventRow.Parser.ParseFrom(stored.Value.Span);
        var events = await EventRows.EventsOfAsync(store, entity.Partition, stored.Key, row).ConfigureAwait(false);
        if (events is not [var first, ..] || first.SequenceNr > to)
        {
            return false;
        }

        var left = new EventList { Events = { events.Where(one => one.SequenceNr > to).Select(one => one.Event) } };
        var shorter = new EventRow
        {
            Stamp = row.Stamp,
            IsCopied = row.IsCopied,
            FirstRevision = row.FirstRevision > 0 ? row.FirstRevision : stored.Revision.Value,
        };
        var isBlob = row.HasBlob && left.CalculateSize() > inlineBytesMax;
        await PreparedWrite.FillAsync(store, entity, shorter, left, isBlob).ConfigureAwait(false);
        transaction.If.Add(StoreCalls.Unchanged(stored.Key, stored.Revision));
        transaction.Put(stored.Key, shorter.ToByteArray(), isBlob ? entity.Partition.Blob(shorter.Blob.Span) : null);
        var (kept, bytes) = await GiveUpAsync(stored).ConfigureAwait(false);
        transaction.Then.AddRange(kept is null ? [] : [kept]);
        transaction.Then.AddRange(bytes > 0 ? [new Increment(entity.Partition.KeptBytes, bytes)] : []);
        return true;
    }
}
