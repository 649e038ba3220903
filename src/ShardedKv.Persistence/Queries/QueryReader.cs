using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Persistence.Access;
using ShardedKv.Persistence.Formats;
using ShardedKv.Persistence.Index;

namespace ShardedKv.Persistence.Queries;

/// <summary>The pages of the index that point to the events with a tag, or to all events if it is null.</summary>
internal sealed record IndexList(NumberedKeys Pages, string? Tag)
{
    /// <exception cref="ArgumentException">The tag is empty, too long or not valid Unicode.</exception>
    public static IndexList Of(JournalKeys keys, string? tag) =>
        new(tag is null ? keys.Index.AllEvents : keys.Index.Tagged(tag), tag);
}

internal readonly record struct IndexedEvent(string PersistenceId, NumberedEvent Numbered, long Offset);

/// <summary>What a slice of a projection has to handle next.</summary>
/// <param name="UpTo">The slice has no other events up to this offset.</param>
/// <param name="Gap">The first and the last offset between which some of its events are gone; null if none is.</param>
internal sealed record SlicePage(List<IndexedEvent> Events, long UpTo, (long First, long Last)? Gap);

/// <summary>Runs one query. It reads a page only when the one before has been consumed.</summary>
/// <param name="isLive">Whether it waits for more at the end.</param>
internal sealed class QueryReader(StoreCalls store, JournalKeys keys, IndexInterest interest, bool isLive)
{
    private const int PagesAtOnce = 32;

    /// <summary>What a reader gets without a turn of the <see cref="ReadBudget"/>.</summary>
    private const int FewPages = 2;

    private readonly PointedEvents _events = new(store, keys);

    public async IAsyncEnumerable<List<RowPointer>> IdsAsync()
    {
        var last = isLive ? long.MaxValue : (await CurrentAsync().ConfigureAwait(false)).Ids;
        await foreach (var pointers in PointersAsync(keys.Index.Ids, 0, last).ConfigureAwait(false))
        {
            yield return pointers;
        }
    }

    public async IAsyncEnumerable<List<IndexedEvent>> EventsOfAsync(EntityKeys entity, long from, long to)
    {
        var changed = new ChangeSignal(store, KeyRange.Only(entity.Head));
        var highest = 0L;
        for (from = Math.Max(from, 1); from <= to;)
        {
            var head = await store.GetNumberAsync(entity.Head).ConfigureAwait(false) ?? 0;
            highest = head >= highest ? head : throw new KvPersistenceException(
                $"'{entity.Id}' had {highest} events and now has {head}, because it was erased or the journal was "
                + "restored. This query would skip its new events, so begin another.");
            var last = Math.Min(to, head);
            await foreach (var events in EventRows.ReadAsync(store, entity, from, last).ConfigureAwait(false))
            {
                yield return events.ConvertAll(numbered => new IndexedEvent(entity.Id, numbered, numbered.SequenceNr));
            }

            if (!isLive || last == to)
            {
                yield break;
            }

            from = Math.Max(from, last + 1);
            await changed.WaitAsync().ConfigureAwait(false);
        }
    }

    /// <param name="after">An offset from the application.</param>
    public async IAsyncEnumerable<List<IndexedEvent>> ResumeAsync(IndexList list, long after)
    {
        await OffsetCheck.RunAsync(store, keys, interest, after).ConfigureAwait(false);
        await foreach (var events in EventsAfterAsync(list, after).ConfigureAwait(false))
        {
            yield return events;
        }
    }

    public async IAsyncEnumerable<List<IndexedEvent>> EventsAfterAsync(IndexList list, long after, long? currentEnd = null)
    {
        var last = isLive
            ? long.MaxValue
            : currentEnd ?? (await CurrentAsync().ConfigureAwait(false)).LastOffset;
        await foreach (var pointers in PointersAsync(list.Pages, Math.Max(0, after), last).ConfigureAwait(false))
        {
            await foreach (var events in _events.ReadAsync(pointers, list.Tag).ConfigureAwait(false))
            {
                events.RemoveAll(indexed => indexed.Offset <= after);
                yield return events;
            }
        }
    }

    /// <summary>Yields the events of some persistence IDs, also the deleted ones that are kept. The pages' offsets also
    /// pass the events of other IDs, which are not read.</summary>
    /// <param name="end">The last offset. Unless the reader is live, the index must have reached it.</param>
    /// <param name="beganAt">See <see cref="ProjectionRow.BeganAt"/>.</param>
    /// <param name="isWanted">Whether the event of an ID at an offset is wanted.</param>
    /// <returns>A page's list is emptied when the next page is asked for, so that a waiting reader holds no events.
    /// </returns>
    public async IAsyncEnumerable<SlicePage> SliceAsync(
        IndexList list, long after, long end, long beganAt, Func<string, long, bool> isWanted)
    {
        (long First, long Last)? gap = null;
        var reader = new PointedEvents(store, keys, Miss);
        await OffsetCheck.RunAsync(store, keys, interest, after).ConfigureAwait(false);
        Miss(after, await RemovedAsync().ConfigureAwait(false));
        yield return PageOf([], after);
        await foreach (var pointers in PointersAsync(list.Pages, after, long.MaxValue).ConfigureAwait(false))
        {
            // This is read after the pointers, so it covers every one that was removed before them.
            var removed = RemovedAsync();
            var upTo = Math.Min(end, pointers is [.., var newest] ? newest.LastOffset : after);
            pointers.RemoveAll(
                one => one.LastOffset - one.Count >= end || !isWanted(one.PersistenceId, one.LastOffset));
            await foreach (var (events, isLast) in reader.PagesAsync(pointers, list.Tag).ConfigureAwait(false))
            {
                Miss(after, await removed.ConfigureAwait(false));
                events.RemoveAll(
                    one => one.Offset <= after || one.Offset > end || !isWanted(one.PersistenceId, one.Offset));
                if (events.Count > 0)
                {
                    yield return PageOf(events, isLast ? upTo : events[^1].Offset);
                    events.Clear();
                }
            }

            pointers.Clear();
            Miss(after, await removed.ConfigureAwait(false));
            yield return PageOf([], upTo);
            if (upTo == end)
            {
                yield break;
            }
        }

        Miss(after, await RemovedAsync().ConfigureAwait(false));
        yield return PageOf([], end);

        Task<long> RemovedAsync() => IndexCleaner.RemovedAsync(store, keys.Index, list.Pages, beganAt);

        void Miss(long first, long last) => gap = last <= after
            ? gap
            : (Math.Min(Math.Max(first, after + 1), gap?.First ?? last), Math.Max(last, gap?.Last ?? 0));

        SlicePage PageOf(List<IndexedEvent> events, long upTo)
        {
            var page = new SlicePage(events, upTo, gap);
            (after, gap) = (upTo, null);
            return page;
        }
    }

    public async IAsyncEnumerable<List<IndexedEvent>> LastEventsAsync(IndexList list, int count)
    {
        var end = (await CurrentAsync().ConfigureAwait(false)).LastOffset;
        var after = await OffsetBeforeLastAsync(list, count, end).ConfigureAwait(false);
        await foreach (var events in EventsAfterAsync(list, after, end).ConfigureAwait(false))
        {
            yield return events;
        }
    }

    private Task<IndexState> CurrentAsync() => IndexProgress.CurrentAsync(store, keys, interest);

    private async Task<long> OffsetBeforeLastAsync(IndexList list, int count, long end)
    {
        var scan = new Scan(list.Pages.Between(1, end)) { Descending = true, Limit = Math.Min(count, PagesAtOnce) };
        await foreach (var pages in store.PagesAsync(scan).ConfigureAwait(false))
        {
            var pointers = pages.SelectMany(page => IndexPage.Parser.ParseFrom(page.Value.Span).Pointers.Reverse());
            await foreach (var events in _events.ReadAsync([.. pointers], list.Tag).ConfigureAwait(false))
            {
                if (events.Count >= count)
                {
                    return events.Select(indexed => indexed.Offset).OrderDescending().ElementAt(count - 1) - 1;
                }

                count -= events.Count;
            }
        }

        return 0;
    }

    /// <summary>Yields the pointers whose last offsets are above one number and not above the other.</summary>
    /// <param name="last">The end of an update of the index, which no page reaches across.</param>
    private async IAsyncEnumerable<List<RowPointer>> PointersAsync(NumberedKeys list, long after, long last)
    {
        var changed = new ChangeSignal(store, list.All, interest.Show);
        while (after < last)
        {
            for (Scan? scan = new(list.Between(after + 1, last)); scan is not null;)
            {
                using var turn = ReadBudget.Pointers.TryTake(store.Cancellation);
                (var pointers, after, scan) = await ReadPointersAsync(
                    scan with { Limit = turn is null ? FewPages : PagesAtOnce }, after).ConfigureAwait(false);
                if (pointers.Count > 0)
                {
                    yield return pointers;
                }
            }

            if (!isLive)
            {
                yield break;
            }

            // While the reader keeps up, the watch brings the pages, which saves a listing.
            while (await changed.WaitAsync().ConfigureAwait(false) is { Length: > 0 and <= FewPages } pages
                && pages.All(page => page.Value is not null))
            {
                var pointers = PointersIn(pages.Select(page => page.Value!.Value), after);
                after = Math.Max(after, pages.Max(page => NumberedKeys.NumberOf(page.Key)));
                if (pointers.Count > 0)
                {
                    yield return pointers;
                }
            }
        }
    }

    private static List<RowPointer> PointersIn(IEnumerable<ReadOnlyMemory<byte>> pages, long after) =>
        [.. pages.SelectMany(page => IndexPage.Parser.ParseFrom(page.Span).Pointers).Where(one => one.LastOffset > after)];

    /// <returns>The pointers, the number of the last page that was read, and the scan of the following pages.</returns>
    private async Task<(List<RowPointer> Pointers, long After, Scan? Next)> ReadPointersAsync(Scan scan, long after)
    {
        var read = await store.ExpectAsync<Scanned>(scan).ConfigureAwait(false);

        // The key is copied, because a slice would keep the whole reply in memory.
        return (
            PointersIn(read.Rows.Select(page => page.Value), after),
            read.Rows is [.., var newest] ? NumberedKeys.NumberOf(newest.Key) : after,
            read.Next is { } next ? scan with { After = Key.Of(next.Span.ToArray()) } : null);
    }
}
