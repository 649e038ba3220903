using ShardedKv.Core.Keys;
using ShardedKv.Persistence.Access;
using ShardedKv.Persistence.Formats;

namespace ShardedKv.Persistence.Queries;

/// <summary>Reads the events that pointers of the index name.</summary>
/// <param name="missing">A projection's reader gives this, and then also gets the deleted events that are kept. It is
/// called with the first and the last offset of a pointer's events that are gone.</param>
internal sealed class PointedEvents(StoreCalls store, JournalKeys keys, Action<long, long>? missing = null)
{
    /// <summary>Well below what a read of many keys allows, in keys and in bytes of values. A few keys less, so
    /// that a projection can commit a write for each event together with its own rows.</summary>
    private const int RowsAtOnce = 960;

    private const int BytesAtOnce = 2 << 20;

    /// <summary>What a reader gets without a turn of the <see cref="ReadBudget"/>.</summary>
    private const int FewRows = 100;

    private const int FewBytes = ReadBudget.FewBytes;

    /// <summary>Yields the events in the order of the pointers, and leaves out those that have been deleted.</summary>
    /// <param name="tag">Only events with this tag are wanted; null for all.</param>
    public IAsyncEnumerable<List<IndexedEvent>> ReadAsync(List<RowPointer> pointers, string? tag) =>
        PagesAsync(pointers, tag).Select(page => page.Events);

    /// <inheritdoc cref="ReadAsync"/>
    public async IAsyncEnumerable<(List<IndexedEvent> Events, bool IsLast)> PagesAsync(
        List<RowPointer> pointers, string? tag)
    {
        var (budget, stop) = (ReadBudget.Events, store.Cancellation);
        Reading? ahead = null;
        try
        {
            for (var first = 0; first < pointers.Count;)
            {
                using var page = ahead ?? Begin(
                    first,
                    pointers[first].Bytes > FewBytes ? await budget.WaitAsync(stop).ConfigureAwait(false)
                    : EndOf(first, FewRows, FewBytes) < pointers.Count ? budget.TryTake(stop)
                    : null);
                var events = EventsIn(await page.Rows.ConfigureAwait(false), tag);
                first = page.End;

                // The next page is read while this one is consumed, if the budget has room for it.
                ahead = first < pointers.Count && budget.TryTake(stop) is { } turn ? Begin(first, turn) : null;
                yield return (events, first == pointers.Count);
            }
        }
        finally
        {
            ahead?.Dispose();
        }

        Reading Begin(int first, IDisposable? turn)
        {
            var end = turn is null ? EndOf(first, FewRows, FewBytes) : EndOf(first, RowsAtOnce, BytesAtOnce);
            return new(ReadRowsAsync(pointers[first..end]), end, turn);
        }

        // A page has at least one row, whatever its size.
        int EndOf(int first, int rowsMax, int bytesMax)
        {
            var (end, bytes) = (first + 1, (long)pointers[first].Bytes);
            while (end < pointers.Count && end - first < rowsMax && (bytes += pointers[end].Bytes) <= bytesMax)
            {
                end++;
            }

            return end;
        }
    }

    private async Task<List<PointedRow>> ReadRowsAsync(List<RowPointer> pointers)
    {
        var rows = pointers.ConvertAll(pointer => new PointedRow(pointer, keys.Of(pointer.PersistenceId)));
        await FillAsync(rows, row => row.Entity.Events[row.Pointer.LastSequenceNr]).ConfigureAwait(false);
        if (missing is not null)
        {
            // A deletion moves a row in one step, so one that was not whole in the first read is found by the second.
            await FillAsync(
                rows.FindAll(row => row.Missing > 0),
                row => row.Entity.Kept(row.Pointer.Stamp, row.Pointer.LastSequenceNr)).ConfigureAwait(false);
        }

        return rows;
    }

    private List<IndexedEvent> EventsIn(List<PointedRow> rows, string? tag)
    {
        var events = new List<IndexedEvent>(rows.Count);
        foreach (var row in rows)
        {
            var pointer = row.Pointer;
            if (row.Missing > 0)
            {
                missing?.Invoke(pointer.LastOffset - pointer.Count + 1, pointer.LastOffset - row.Events.Length);
            }

            foreach (var numbered in row.Events)
            {
                if (tag is null || numbered.Event.Tags.Contains(tag))
                {
                    var offset = pointer.LastOffset - (pointer.LastSequenceNr - numbered.SequenceNr);
                    events.Add(new IndexedEvent(pointer.PersistenceId, numbered, offset));
                }
            }
        }

        return events;
    }

    private async Task FillAsync(List<PointedRow> rows, Func<PointedRow, Key> keyOf)
    {
        var rowKeys = rows.ConvertAll(keyOf.Invoke);
        var found = await store.GetManyAsync([.. rowKeys], needsSnapshot: false).ConfigureAwait(false);
        foreach (var (wanted, key, stored) in rows.Zip(rowKeys, found))
        {
            // After a restore, the index may name a row that was lost and has been written again with other events.
            if (stored is not null && EventRow.Parser.ParseFrom(stored.Value.Span) is var row
                && row.Stamp == wanted.Pointer.Stamp)
            {
                var events = await EventRows.EventsOfAsync(store, wanted.Entity.Partition, key, row)
                    .ConfigureAwait(false);
                wanted.Events = events.Length > wanted.Events.Length ? events : wanted.Events;
            }
        }
    }

    /// <param name="End">The place of the first pointer after the page.</param>
    private sealed record Reading(Task<List<PointedRow>> Rows, int End, IDisposable? Turn) : IDisposable
    {
        /// <summary>A consumer that stops early does not need this page, and so not its failure either.</summary>
        public void Dispose()
        {
            Turn?.Dispose();
            _ = Rows.ContinueWith(static read => read.Exception, TaskScheduler.Default);
        }
    }

    private sealed record PointedRow(RowPointer Pointer, EntityKeys Entity)
    {
        public NumberedEvent[] Events { get; set; } = [];

        /// <summary>How many of its first events have not been found.</summary>
        public int Missing => Pointer.Count - Events.Length;
    }
}
