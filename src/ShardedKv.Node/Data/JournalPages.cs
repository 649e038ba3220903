using ShardedKv.Core.Entities;
using ShardedKv.Core.Objects;
using ShardedKv.Core.Requests;
using ShardedKv.Http.Json;
using ShardedKv.Http.Routes;
using ShardedKv.Persistence.Access;
using ShardedKv.Persistence.Formats;
using ShardedKv.Persistence.Queries;
using ShardedKv.Persistence.Writes;

namespace ShardedKv.Node.Data;

/// <summary>Reads the pages about a journal's entities. None of them takes longer as the journal grows.</summary>
internal static class JournalPages
{
    /// <summary>A page of the newest events ends with the write that reaches this size.</summary>
    private const int NewestBytesMax = 1 << 20;

    public static async Task<PersistenceIdsDocument> IdsAsync(DataCall call)
    {
        var (prefix, after) = (call[QueryNames.Prefix] ?? "", call[QueryNames.After]);
        foreach (var given in new[] { prefix, after }.Where(text => text is { Length: > 0 }))
        {
            _ = JournalKeys.BytesOf(given!, JournalKeys.IdBytesMax, "persistence ID");
        }

        if (await JournalBrowser.OpenAsync(call.Store, call.JournalName()).ConfigureAwait(false) is not { } journal)
        {
            return new();
        }

        var ids = await journal.IdPageAsync(prefix, after, call.Limit + 1).ConfigureAwait(false);
        return new PersistenceIdsDocument
        {
            JournalExists = true,
            Ids = [.. ids.Take(call.Limit)
                .Select(head => new PersistenceIdDocument { Id = head.Id, HighestSequenceNr = head.Highest })],
            Next = ids.Count > call.Limit ? ids[call.Limit - 1].Id : null,
        };
    }

    public static async Task<EventsDocument> EventsAsync(DataCall call)
    {
        var id = call[QueryNames.Id]!;
        _ = JournalKeys.BytesOf(id, JournalKeys.IdBytesMax, "persistence ID");
        if (await JournalBrowser.OpenAsync(call.Store, call.JournalName()).ConfigureAwait(false) is not { } journal
            || await journal.Store.GetAsync(journal.Keys.Of(id).Head).ConfigureAwait(false) is not { } found
            || EntityHead.Decode(found.Value.Span) is not { Highest: var highest } head)
        {
            return new();
        }

        var events =
            await journal.EventPageAsync(id, call.NumberOf(QueryNames.From) ?? 1, call.Limit).ConfigureAwait(false);
        var last = events.Count > 0 ? events[^1].SequenceNr : highest;
        return new EventsDocument
        {
            HighestSequenceNr = Math.Max(highest, last),
            Problem = head.IsHeld ? Refusals.Held(id).Message : null,
            Events = [.. events.Select(one => DocumentOf(one.SequenceNr, one.Event))],
            Next = last < highest ? last + 1 : null,
        };
    }

    public static async Task<SnapshotsDocument> SnapshotsAsync(DataCall call)
    {
        const int count = JournalRoutes.SnapshotsMax;
        var (journal, entity, _) = await EntityAsync(call).ConfigureAwait(false);
        var range = entity.Snapshots.Between(0, (call.NumberOf(QueryNames.Before) - 1) ?? long.MaxValue);
        var rows = await journal.Store.PagesAsync(new Scan(range) { Descending = true, Limit = count + 1 })
            .SelectMany(page => page).Take(count + 1).ToListAsync().ConfigureAwait(false);
        return new SnapshotsDocument
        {
            Snapshots = await rows.Take(count).ToAsyncEnumerable()
                .Select((ScannedRow row, CancellationToken _) => SnapshotOfAsync(journal.Store, entity, row))
                .ToArrayAsync().ConfigureAwait(false),
            Next = rows.Count > count ? NumberedKeys.NumberOf(rows[count - 1].Key) : null,
        };
    }

    public static async Task<EventsDocument> NewestAsync(DataCall call)
    {
        var journal = await call.JournalAsync().ConfigureAwait(false);
        var (tag, before) = (call[QueryNames.Tag], call.NumberOf(QueryNames.Before) ?? long.MaxValue);
        var (pointers, bytes, count, hasMore) = (new List<RowPointer>(), 0L, 0L, false);
        await foreach (var pointer in PointersBeforeAsync(journal, tag, before, call.Limit).ConfigureAwait(false))
        {
            if (hasMore = count >= call.Limit || bytes >= NewestBytesMax)
            {
                break;
            }

            pointers.Add(pointer);
            (bytes, count) =
                (bytes + (IsLarge(pointer) ? 0 : pointer.Bytes), count + (IsLarge(pointer) ? 1 : pointer.Count));
        }

        var events = await EventsOfAsync(journal, pointers, tag).Where(one => one.Offset < before)
            .OrderByDescending(one => one.Offset).ToListAsync().ConfigureAwait(false);
        return new EventsDocument
        {
            Events = [.. events.Take(call.Limit).Select(one => one.Read())],
            Next = events.Count > call.Limit ? events[call.Limit - 1].Offset
                : hasMore ? FirstOffsetOf(pointers[^1])
                : null,
        };
    }

    /// <summary>The events that pointers of the index name, with the deleted ones that are kept.</summary>
    public static IAsyncEnumerable<(long Offset, Func<EventDocument> Read)> EventsOfAsync(
        JournalBrowser journal, List<RowPointer> pointers, string? tag)
    {
        var small = new PointedEvents(journal.Store, journal.Keys, missing: (_, _) => { })
            .ReadAsync(pointers.FindAll(pointer => !IsLarge(pointer)), tag).SelectMany(events => events)
            .Select(one => Placed(one.PersistenceId, one.Offset, one.Numbered.SequenceNr, one.Numbered.Event));
        var large = pointers.Where(IsLarge)
            .Select(pointer => Placed(pointer.PersistenceId, pointer.LastOffset, pointer.LastSequenceNr, null));
        return small.Concat(large.ToAsyncEnumerable());

        static (long, Func<EventDocument>) Placed(string id, long offset, long sequenceNr, StoredEvent? stored) =>
            (offset, () => DocumentOf(sequenceNr, stored, id, offset));
    }

    /// <summary>The entity that a request names, with its highest sequence number.</summary>
    public static async Task<(JournalBrowser Journal, EntityKeys Entity, long Highest)> EntityAsync(DataCall call)
    {
        var (journal, id) = (await call.JournalAsync().ConfigureAwait(false), call[QueryNames.Id]!);
        return await journal.HighestAsync(id).ConfigureAwait(false) is { } highest
            ? (journal, journal.Keys.Of(id), highest)
            : throw DataCall.Missing($"The journal '{journal.Keys.Name}' has no persistence ID {DataCall.Quoted(id)}.");
    }

    private static bool IsLarge(RowPointer pointer) => pointer.Bytes > JournalSettings.UsualInlineBytesMax;

    private static long FirstOffsetOf(RowPointer pointer) => pointer.LastOffset - pointer.Count + 1;

    /// <summary>A page's key has its last offset, so the first page at or above the bound can have earlier ones too.
    /// </summary>
    private static IAsyncEnumerable<RowPointer> PointersBeforeAsync(
        JournalBrowser journal, string? tag, long before, int count)
    {
        // A page of the index can have 28 KiB, but in a quiet journal it has a single pointer.
        var pages = IndexList.Of(journal.Keys, tag).Pages;
        var across = journal.Store.PagesAsync(new Scan(pages.Between(before)) { Limit = 1 }).SelectMany(rows => rows);
        var below = new Scan(pages.Between(0, before - 1)) { Descending = true, Limit = (count / 4) + 1 };
        return across.Take(1).Concat(journal.Store.PagesAsync(below).SelectMany(rows => rows))
            .SelectMany(page => IndexPage.Parser.ParseFrom(page.Value.Span).Pointers.Reverse())
            .Where(pointer => FirstOffsetOf(pointer) < before);
    }

    private static async ValueTask<EventDocument> SnapshotOfAsync(
        StoreCalls store, EntityKeys entity, ScannedRow stored)
    {
        const int bytesMax = JournalRoutes.SnapshotBytesMax;
        var row = SnapshotRow.Parser.ParseFrom(stored.Value.Span);
        var document = new EventDocument
        {
            SequenceNr = NumberedKeys.NumberOf(stored.Key),
            Timestamp = PayloadText.TimeOf(row.Timestamp),
        };
        if (!row.HasBlob)
        {
            return PayloadText.Fill(document, row.Inline.Memory, bytesMax, row.Type);
        }

        var found = await store.GetAsync(entity.Partition.Blob(row.Blob.Span)).ConfigureAwait(false)
            ?? throw DataCall.Refused($"Snapshot {document.SequenceNr} has just been replaced or deleted. Try again.");
        using var content = store.Store.Open(found.Value);
        var beginning = new byte[Math.Min(content.Length, bytesMax)];
        await content.ReadExactlyAsync(beginning, store.Cancellation).ConfigureAwait(false);
        return PayloadText.Fill(document, beginning, bytesMax, row.Type, (int)content.Length);
    }

    private static EventDocument DocumentOf(
        long sequenceNr, StoredEvent? stored, string? id = null, long? offset = null)
    {
        var document = new EventDocument { PersistenceId = id, Offset = offset, SequenceNr = sequenceNr };
        if (stored is null)
        {
            document.Large = true;
            return document;
        }

        (document.Timestamp, document.Tags) = (PayloadText.TimeOf(stored.Timestamp), [.. stored.Tags]);
        document.Manifest = stored.AdapterManifest.Length > 0 ? stored.AdapterManifest : null;
        return PayloadText.Fill(document, stored.Payload.Memory, JournalRoutes.PayloadBytesMax, stored.Type);
    }
}
