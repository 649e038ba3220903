using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Typed;

namespace ShardedKv.Core.Collections;

/// <summary>A value as the store has it, at an <see cref="IndexPlace"/>. It may have moved on from there.</summary>
internal readonly record struct PlacedValue(Key Place, Key Id, Found Found)
{
    /// <summary>The store has read the entry and the value at one instant, and has found that they match.</summary>
    public bool IsCertain { get; init; }
}

/// <param name="Query">What the store was asked. The entries that are not certain need not match it.</param>
/// <param name="Uncovered">The values that one of the indexes does not cover. Their places mean nothing.</param>
/// <param name="Next">The place at which the page ends; null if it is the last.</param>
internal sealed record IndexPage(IndexQuery Query, List<PlacedValue> Entries, List<PlacedValue> Uncovered, Key? Next)
{
    /// <summary>The number of matches that the store has passed. The caller has to skip the rest of its offset.
    /// </summary>
    public long Skipped { get; init; }

    /// <summary>As <see cref="LookedUp.IsOfScan"/>.</summary>
    public bool IsOfScan { get; init; }
}

/// <summary>Reads the matches of a query from the store. Until a migration has ended, it reads global entries.
/// </summary>
/// <remarks>Every method returns null if the definition is outdated, or an index has to be brought up to date.
/// </remarks>
/// <param name="definition">It has all of the query's indexes.</param>
internal sealed class IndexPages(CollectionStore store, StoredCollection definition, FieldQuery query)
{
    public const string WaitsForUpgrade =
        "It gets them when the cluster's upgrade is final, and the application has built its indexes "
        + "again. Until then, it cannot be asked for null or for the first items of a tuple, and cannot sort a "
        + "query if its field can be null.";

    public StoredCollection Definition => definition;

    public StoredIndex Order => definition.Find(query.Order.Index.Name)!;

    /// <summary>The entries of one index between two bounds, as the store knows it.</summary>
    public static IndexPages Of(
        CollectionStore store, StoredCollection definition, StoredIndex index, byte[] from, byte[]? to) =>
        new(store, definition, new([new(IndexShape.Of(index), FieldRanges.Of(from, to)) { HasOneField = true }]));

    /// <summary>The page's <see cref="IndexPage.Skipped"/> is the count, without its uncovered values.</summary>
    /// <returns>Also null if the store cannot count this query.</returns>
    public async Task<IndexPage?> CountAsync(CancellationToken cancellation)
    {
        var asked = query.In(definition, withNulls: true);
        if (definition.Layout != CollectionLayout.Local)
        {
            return asked.IsPlain ? await CountGlobalAsync(asked, cancellation).ConfigureAwait(false) : null;
        }

        var (lookup, count) = (new Lookup(store.Keys, definition.Revision, asked) { Content = ScanContent.Count }, 0L);
        while (await LookUpAsync(lookup, cancellation).ConfigureAwait(false) is { } counted)
        {
            (lookup, count) = (lookup with { After = counted.Next }, count + counted.Skipped);
            if (counted.Next is null)
            {
                return PageOf(asked, counted) with { Skipped = count };
            }
        }

        return null;
    }

    /// <param name="offset">The number of matches that the store may pass.</param>
    /// <param name="hasRepeats">A value comes at each of its matching places, and not only at the first.</param>
    /// <exception cref="KvIndexException">The query needs nulls, which the cluster cannot read yet.</exception>
    public async ValueTask<IndexPage?> ReadAsync(
        Key? after, int rows, long offset, bool hasRepeats, CancellationToken cancellation)
    {
        var asked = Asked(withNulls: true, hasRepeats);
        if (definition.Layout != CollectionLayout.Local)
        {
            return await ReadGlobalAsync(WithoutNulls(hasRepeats), after, rows, cancellation).ConfigureAwait(false);
        }

        var lookup =
            new Lookup(store.Keys, definition.Revision, asked) { After = after, Limit = rows, Offset = offset };
        if (await LookUpAsync(lookup, cancellation).ConfigureAwait(false) is not { } listed)
        {
            return null;
        }

        var page = PageOf(listed.IsOfScan ? WithoutNulls(hasRepeats) : asked, listed);
        for (var number = page.Entries.Count - 1; number >= 0; number--)
        {
            // A value that is too large for a reply comes without its content.
            if (page.Entries[number] is { Found.Value.IsEmpty: true } large)
            {
                page.Entries.RemoveAt(number);
                if (await store.Whole.ReadAsync(store.Keys.Value(large.Id.Span), cancellation)
                    .ConfigureAwait(false) is { } found)
                {
                    page.Entries.Insert(number, new(large.Place, large.Id, found));
                }
            }
        }

        return page;
    }

    private ValueTask<LookedUp?> LookUpAsync(Lookup lookup, CancellationToken cancellation) =>
        CallSpans.Current is null ? store.TryLookUpAsync(lookup, cancellation) : new(CallSpans.AroundAsync(
            lookup.Content == ScanContent.Count ? "count" : "lookup",
            store.Name,
            () => store.TryLookUpAsync(lookup, cancellation).AsTask(),
            string.Join(", ", query.Conditions.Select(condition => condition.Index.Name).Distinct())));

    private static IndexPage PageOf(IndexQuery asked, LookedUp reply)
    {
        var page = new IndexPage(asked, new(reply.Rows.Length), [], reply.Next)
        {
            Skipped = reply.Skipped,
            IsOfScan = reply.IsOfScan,
        };
        var isCertain = !reply.IsOfScan || asked.IsPlain;
        foreach (var (place, revision, value) in reply.Rows)
        {
            page.Entries.Add(
                new(place, Key.Of(IndexPlace.IdOf(place.Span)), new(value, revision)) { IsCertain = isCertain });
        }

        foreach (var (id, revision, value) in reply.Uncovered)
        {
            page.Uncovered.Add(new(default, id, new(value, revision)));
        }

        return page;
    }

    private IndexQuery Asked(bool withNulls, bool hasRepeats) =>
        query.In(definition, withNulls) is var asked && hasRepeats && asked.SkipsRepeats
            ? asked with { SkipsRepeats = false }
            : asked;

    private IndexQuery WithoutNulls(bool hasRepeats) =>
        query.Conditions.FirstOrDefault(one => one.Nulls == NullUse.Needed)?.Index.Name is { } name
            ? throw new KvIndexException(
                name, $"The index '{name}' of '{store.Name}' lacks its nulls. {WaitsForUpgrade}")
            : Asked(withNulls: false, hasRepeats);

    private async Task<IndexPage?> CountGlobalAsync(IndexQuery asked, CancellationToken cancellation)
    {
        var counted = (Scanned)await store.Whole
            .SendAsync(GlobalScan(asked) with { Content = ScanContent.Count }, cancellation).ConfigureAwait(false);
        return IsStillThere(await store.ReadDefinitionAsync(cancellation).ConfigureAwait(false))
            ? new(asked, [], [], null) { Skipped = counted.Count }
            : null;
    }

    /// <summary>Lists the entries, and then reads the values to which they point. An index that is dropped or migrated
    /// loses its entries, so they count only if the definition still has it afterwards.</summary>
    private async Task<IndexPage?> ReadGlobalAsync(
        IndexQuery asked, Key? after, int rows, CancellationToken cancellation)
    {
        var (index, scan) = (Order, GlobalScan(asked) with { Descending = asked.IsDescending, Limit = rows });
        if (after is { } last)
        {
            var entry = index.GlobalEntryOf(IndexPlace.FieldOf(last.Span), IndexPlace.IdOf(last.Span));
            scan = scan with { After = store.Keys.Entry(entry.Span) };
        }

        var listed = (Scanned)await store.Whole.SendAsync(scan, cancellation).ConfigureAwait(false);
        var keys = listed.Rows.Select(row => store.Keys.Value(row.Value.Span)).Prepend(store.Keys.Definition(0));
        var next = listed is { Next: not null, Rows: [.., var end] } ? PlaceOf(end) : default(Key?);
        var page = new IndexPage(asked, [], [], next) { IsOfScan = true };
        await foreach (var (number, found) in store.GetManyAsync(keys, cancellation).Index().ConfigureAwait(false))
        {
            if (number == 0 && !IsStillThere(StoredCollection.Decode(found?.Value)))
            {
                return null;
            }

            if (number > 0 && found is not null)
            {
                page.Entries.Add(new(PlaceOf(listed.Rows[number - 1]), Key.Of(listed.Rows[number - 1].Value), found));
            }
        }

        return page;

        Key PlaceOf(ScannedRow row) => IndexPlace.Of(
            row.Key.Span[GlobalKeyOf([]).Span.Length..^(index.IsUnique ? 0 : row.Value.Length)], row.Value.Span);
    }

    private Scan GlobalScan(IndexQuery asked) => asked.Order.Parts[0].Fields.Hull is var (from, to) && to is not null
        ? new(new KeyRange(GlobalKeyOf(from), GlobalKeyOf(to)))
        : new(KeyRange.Prefix(GlobalKeyOf([])) with { From = GlobalKeyOf(from) });

    private bool IsStillThere(StoredCollection? stored) =>
        stored is { Layout: CollectionLayout.Global or CollectionLayout.Migrating }
        && stored.Find(Order.Name)?.Number == Order.Number;

    private Key GlobalKeyOf(byte[] bound) => store.Keys.Entry([.. IndexPlace.StartOfIndex(Order.Number), .. bound]);
}
