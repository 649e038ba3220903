using Google.Protobuf;
using ShardedKv.Core.Requests;
using ShardedKv.Persistence.Access;
using ShardedKv.Persistence.Formats;

namespace ShardedKv.Persistence.Writes;

/// <summary>Deletes the oldest events of a persistence ID. It works from the first event on, so an interruption leaves
/// no hole.</summary>
internal static class EventDeletion
{
    /// <summary>Each row may have a blob, and both must fit into a transaction.</summary>
    private const int StepRowsMax = 400;

    public static async Task RunAsync(StoreCalls store, EntityKeys entity, long to, int inlineBytesMax)
    {
        var head = await store.GetNumberAsync(entity.Head).ConfigureAwait(false) ?? 0;
        to = await ErasureCheck.RefusalAsync(store, entity, head, to).ConfigureAwait(false) is { } erased
            ? throw erased
            : Math.Min(to, head);
        var deleted = await store.GetNumberAsync(entity.DeletedTo).ConfigureAwait(false) ?? 0;
        if (to <= deleted)
        {
            return;
        }

        var whole = new Scan(entity.Events.Between(deleted + 1, to)) { Limit = StepRowsMax };
        while (await DeleteSomeAsync(store, entity, whole).ConfigureAwait(false) is { } rest)
        {
            whole = rest;
        }

        while (!await TryFinishAsync(store, entity, to, inlineBytesMax).ConfigureAwait(false))
        {
            if (await store.GetAsync(entity.Head).ConfigureAwait(false) is null)
            {
                return;
            }
        }
    }

    /// <returns>The listing of the rows that are left, or null if there are none.</returns>
    private static async Task<Scan?> DeleteSomeAsync(StoreCalls store, EntityKeys entity, Scan scan)
    {
        var page = await store.ExpectAsync<Scanned>(scan).ConfigureAwait(false);
        var (comparisons, deletes) = (new List<Compare>(), new List<KvRequest>());
        foreach (var stored in page.Rows)
        {
            deletes.Add(new Delete(stored.Key));
            if (EventRow.Parser.ParseFrom(stored.Value.Span) is { HasBlob: true } row)
            {
                deletes.Add(new Delete(entity.Partition.Blob(row.Blob.Span)));
            }
        }

        // Another deletion may have shortened the first row, and given it another blob.
        comparisons.AddRange(page.Rows.Take(1).Select(first => StoreCalls.Unchanged(first.Key, first.Revision)));
        return deletes.Count > 0 && !await store.CommitAsync(comparisons, deletes).ConfigureAwait(false) ? scan
            : page.Next is null ? null
            : scan with { After = page.Next };
    }

    /// <summary>Shortens the row that has both deleted and remaining events, and records the deletion.</summary>
    /// <returns>False if another deletion has changed that row meanwhile, or the ID was erased.</returns>
    private static async Task<bool> TryFinishAsync(StoreCalls store, EntityKeys entity, long to, int inlineBytesMax)
    {
        var transaction = new JournalTransaction(entity.Partition);
        var next = new Scan(entity.Events.Between(to)) { After = entity.Events[to], Limit = 1 };
        foreach (var stored in (await store.ExpectAsync<Scanned>(next).ConfigureAwait(false)).Rows)
        {
            var row = EventRow.Parser.ParseFrom(stored.Value.Span);
            var events = await EventRows.EventsOfAsync(store, entity.Partition, stored.Key, row).ConfigureAwait(false);
            if (events is [var first, ..] && first.SequenceNr <= to)
            {
                var kept = new EventList { Events = { events.Where(one => one.SequenceNr > to).Select(one => one.Event) } };
                var shorter = new EventRow
                {
                    Stamp = row.Stamp,
                    IsCopied = row.IsCopied,
                    FirstRevision = row.FirstRevision > 0 ? row.FirstRevision : stored.Revision.Value,
                };
                var isBlob = row.HasBlob && kept.CalculateSize() > inlineBytesMax;
                var blob = await PreparedWrite.FillAsync(store, entity, shorter, kept, isBlob).ConfigureAwait(false);
                transaction.Expect(StoreCalls.Unchanged(stored.Key, stored.Revision));
                transaction.Put(stored.Key, shorter.ToByteArray(), blob);
                if (row.HasBlob)
                {
                    transaction.Delete(entity.Partition.Blob(row.Blob.Span));
                }
            }
        }

        transaction.Expect(new Compare(entity.Head, new IfPresent()));
        transaction.Put(entity.DeletedTo, JournalKeys.BytesOf(to), null);
        transaction.Put(entity.Partition.LastDeletion, [], null);
        return await store.ExpectAsync<TransactionDone>(transaction.Build()).ConfigureAwait(false) is { Conflict: null };
    }
}
