using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using ShardedKv.Core.Entities;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Persistence.Formats;

namespace ShardedKv.Persistence.Access;

/// <summary>Reads the events of one persistence ID.</summary>
internal static class EventRows
{
    /// <summary>Yields the events from <paramref name="from"/> to <paramref name="to"/> inclusive, a page of rows or a
    /// blob at a time. No list is empty.</summary>
    /// <param name="recovered">What a recovery has read. Its events take the place of the first page.</param>
    public static async IAsyncEnumerable<List<NumberedEvent>> ReadAsync(
        StoreCalls store,
        EntityKeys entity,
        long from,
        long to,
        long max = long.MaxValue,
        EntityState? recovered = null,
        [EnumeratorCancellation] CancellationToken cancellation = default)
    {
        from = Math.Max(from, 1);
        if (from > to || max <= 0)
        {
            yield break;
        }

        using var pages = new EventPages(store, entity, from, Math.Min(max, to - from + 1));
        var first = FirstPageOf(recovered, entity, from);
        for (var asked = first is null ? pages.FirstAsync() : Task.FromResult(first); asked is not null;)
        {
            cancellation.ThrowIfCancellationRequested();
            var page = await asked.ConfigureAwait(false);
            asked = page.Next is { } next && NumberedKeys.NumberOf(next) < to && page.Rows.Length < max
                ? pages.AfterAsync(page, next)
                : null;
            var events = new List<NumberedEvent>();
            foreach (var stored in page.Rows)
            {
                var row = EventRow.Parser.ParseFrom(stored.Value.Span);
                var wanted = (await EventsOfAsync(store, entity.Partition, stored.Key, row).ConfigureAwait(false))
                    .Where(numbered => numbered.SequenceNr >= from && numbered.SequenceNr <= to);
                var before = events.Count;
                events.AddRange(wanted.Take((int)Math.Min(max, int.MaxValue)));
                max -= events.Count - before;
                if (max == 0 || NumberedKeys.NumberOf(stored.Key) >= to)
                {
                    asked = null;
                    break;
                }

                if (row.HasBlob && events.Count > 0)
                {
                    yield return events;
                    events = [];
                }
            }

            if (events.Count > 0)
            {
                yield return events;
            }
        }
    }

    /// <returns>Nothing if the row has been deleted since it was read.</returns>
    public static async ValueTask<NumberedEvent[]> EventsOfAsync(
        StoreCalls store, PartitionKeys partition, Key key, EventRow row)
    {
        while (row.HasBlob)
        {
            var blob = partition.Blob(row.Blob.Span);
            if (await Blobs.DownloadAsync(store, partition, blob).ConfigureAwait(false) is { } content)
            {
                return Numbered(EventList.Parser.ParseFrom(content), key);
            }

            if (await store.GetAsync(key).ConfigureAwait(false) is not { } again)
            {
                return [];
            }

            var now = EventRow.Parser.ParseFrom(again.Value.Span);
            row = now.Equals(row)
                ? throw new KvPersistenceException(
                    $"The large value that holds event {NumberedKeys.NumberOf(key)} of "
                    + $"'{partition.IdOfEventRow(key)}' is missing from the store.")
                : now;
        }

        return Numbered(row.Inline, key);
    }

    /// <returns>Null if the recovery's rows do not begin at or before this event.</returns>
    private static Scanned? FirstPageOf(EntityState? recovered, EntityKeys entity, long from)
    {
        if (recovered is not { From: > 0 } || recovered.From > from)
        {
            return null;
        }

        var keys = entity.Events;
        ImmutableArray<ScannedRow> rows =
        [
            .. recovered.Events.Where(row => row.Number >= from)
                .Select(row => new ScannedRow(keys[row.Number], default, row.Value)),
        ];
        return recovered.IsComplete ? new(rows, rows.Length, null)
            : rows.IsEmpty ? null
            : new(rows, rows.Length, rows[^1].Key);
    }

    public static NumberedEvent[] Numbered(EventList list, Key key)
    {
        var first = NumberedKeys.NumberOf(key) - list.Events.Count + 1;
        var events = new NumberedEvent[list.Events.Count];
        for (var place = 0; place < events.Length; place++)
        {
            events[place] = new NumberedEvent(first + place, list.Events[place]);
        }

        return events;
    }
}
