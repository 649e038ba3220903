using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Typed;

namespace ShardedKv.Core.Collections;

/// <summary>A matching entry with its value.</summary>
internal readonly record struct Match(Key Place, Key Id, Found Found);

/// <summary>Reads a query's pages from the store, and merges them with the values that the stored indexes do not show:
/// those that they do not cover, and those that the caller's transaction has written.</summary>
internal sealed class MatchReader<T>(KvCollection<T> collection, CollectionReader<T> reader, FieldQuery query)
{
    /// <summary>A lookup has its result without that work, so it does not wait long for it.</summary>
    private static readonly TimeSpan CoveringTimeMax = TimeSpan.FromSeconds(1);

    private readonly CollectionStore _store = reader.Store;

    /// <summary>A loop that changes what it finds must not find its own changes, so later writes add no places.
    /// </summary>
    private readonly IReadOnlyDictionary<Key, ReadOnlyMemory<byte>?> _written = reader.Written();

    /// <summary>What the caller's transaction will check of these reads.</summary>
    private RangeProgress? _range;

    /// <summary>The caller uses only the number of the matches.</summary>
    public bool IsCount { get; init; }

    /// <summary>The store counts the entries.</summary>
    /// <returns>Null if that is not enough, and the values have to be read.</returns>
    public async Task<long?> TryCountAsync(CancellationToken cancellation)
    {
        for (Revision? tried = null; _written.Count == 0;)
        {
            if (await OpenAsync(cancellation).ConfigureAwait(false) is not { } pages)
            {
                return 0;
            }

            if (pages.Definition.Revision == tried)
            {
                break;
            }

            if (await pages.CountAsync(cancellation).ConfigureAwait(false) is { } counted)
            {
                _range?.Query = counted.Query;
                await CoverAsync(counted, cancellation).ConfigureAwait(false);
                return counted.Skipped + Unlisted(pages, counted, after: null).Count();
            }

            tried = pages.Definition.Revision;
            await _store.ReadDefinitionAsync(cancellation).ConfigureAwait(false);
        }

        return null;
    }

    /// <inheritdoc cref="IndexPages.ReadAsync"/>
    /// <returns>Null if there is no collection. <see cref="MatchOf"/> tells which of the entries match.</returns>
    public async ValueTask<(IndexPages Pages, IndexPage Page)?> ReadAsync(
        Key? after, int rows, long offset, bool hasRepeats, CancellationToken cancellation)
    {
        (RetryLoop? attempts, offset) = (null, _written.Count == 0 ? offset : 0);
        while (await OpenAsync(cancellation).ConfigureAwait(false) is { } pages)
        {
            if (await pages.ReadAsync(after, rows, offset, hasRepeats, cancellation)
                .ConfigureAwait(false) is not { } page)
            {
                await (attempts is null ? Task.CompletedTask : _store.PauseAsync(attempts, cancellation))
                    .ConfigureAwait(false);
                attempts ??= _store.Attempts();
                await RefreshAsync(pages.Definition, cancellation).ConfigureAwait(false);
                continue;
            }

            _range?.First = _range.Query is null ? after : _range.First;
            _range?.Query = page.Query;
            _range?.Last = page.Next;
            if (_written.Count + page.Uncovered.Count == 0)
            {
                return (pages, page);
            }

            var unlisted = Unlisted(pages, page, after).ToList();
            await CoverAsync(page, cancellation).ConfigureAwait(false);
            if (unlisted.Count == 0 || page.Skipped == 0)
            {
                var all = page.Entries.Where(one => !_written.ContainsKey(one.Id)).Concat(unlisted);
                var sorted =
                    query.IsDescending ? all.OrderByDescending(one => one.Place) : all.OrderBy(one => one.Place);
                return (pages, page with { Entries = [.. sorted] });
            }

            // The store could not count these values among those that it has passed.
            offset = 0;
        }

        return null;
    }

    /// <summary>The caller has used the entries up to this place, and may stop there. Null is the end.</summary>
    public void Reached(Key? place) => _range?.Last = place;

    /// <returns>Null if the value does not match at that place, or no longer does.</returns>
    public Match? MatchOf(IndexPages pages, IndexPage page, PlacedValue entry) =>
        reader.SeenOf(entry.Id, entry.Found) is { } found
        && ((entry.IsCertain && ReferenceEquals(found, entry.Found))
            || PlacesOf(pages, page, entry.Id, found).Contains(entry.Place))
            ? new(entry.Place, entry.Id, found)
            : null;

    /// <summary>Whether a value has no earlier matching place than this one.</summary>
    public bool IsFirst(IndexPages pages, IndexPage page, Match match) =>
        !query.Order.HasRepeats || PlacesOf(pages, page, match.Id, match.Found)[0] == match.Place;

    private ValueTask<IndexPages?> OpenAsync(CancellationToken cancellation) => reader.IsInTransaction && _range is null
        ? BeginAndOpenAsync(cancellation)
        : new ReadyIndexes<T>(collection, _store, query).OpenAsync(cancellation);

    private async ValueTask<IndexPages?> BeginAndOpenAsync(CancellationToken cancellation)
    {
        _range = await reader.BeginRangeAsync(IsCount).ConfigureAwait(false);
        return await OpenAsync(cancellation).ConfigureAwait(false);
    }

    /// <summary>The entries that the uncovered and the written values would have in a page.</summary>
    private IEnumerable<PlacedValue> Unlisted(IndexPages pages, IndexPage page, Key? after) =>
        from value in page.Uncovered.Where(one => !_written.ContainsKey(one.Id)).Concat(
            from write in _written
            where write.Value is not null
            select new PlacedValue(default, write.Key, new Found(write.Value!.Value, default)))
        from place in PlacesOf(pages, page, value.Id, value.Found)
        where page.Query.IsBetween(place, after, page.Next)
        select value with { Place = place };

    private List<Key> PlacesOf(IndexPages pages, IndexPage page, Key id, Found found)
    {
        var value = StoredValue.Decode(found.Value)!;
        List<IndexFields> known =
        [
            .. from name in query.Conditions.Select(condition => condition.Index.Name).Distinct()
               let index = pages.Definition.Find(name)!
               select value.KnownIn(pages.Definition, index, id) is { KnownNulls: not null } named
                   ? named
                   : UnreadableValues.FieldsOf(
                       value, one => collection.Compute(_store, id, one, [index], isToBeStored: false)[0]),
        ];
        return page.Query.PlacesOf(ValueEntries.LocalEntriesOf(known, withNulls: true), id.Span);
    }

    /// <summary>Removes the cause for which the store has refused a lookup.</summary>
    private async Task RefreshAsync(StoredCollection used, CancellationToken cancellation)
    {
        if (await _store.ReadDefinitionAsync(cancellation)
            .ConfigureAwait(false) is { Layout: CollectionLayout.Local } now
            && now.Revision == used.Revision)
        {
            // The indexes lack more values than a reply can bring along.
            var numbers = query.In(now, withNulls: true).Parts.Select(part => part.Index);
            await new IndexBuild<T>(collection, _store).CoverAsync([.. numbers], cancellation).ConfigureAwait(false);
        }
    }

    /// <summary>Adds uncovered values to the indexes, which saves later lookups their work. A transaction would have to
    /// be repeated for it, and a reader at a weaker tier may be unable to write.</summary>
    private Task CoverAsync(IndexPage page, CancellationToken cancellation) =>
        page.Uncovered.Count > 0 && !reader.IsInTransaction && _store.Whole.Options is { Tier: null, Fence: null }
            ? new IndexBuild<T>(collection, new(_store.Whole.WithTimeout(CoveringTimeMax), _store.Keys)).TryCoverAsync(
                page.Uncovered.Select(
                    one => new ValueOfId(one.Id, StoredValue.Decode(one.Found.Value)!, one.Found.Revision)),
                cancellation)
            : Task.CompletedTask;
}
