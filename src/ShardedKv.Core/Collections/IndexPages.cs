using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Typed;

namespace ShardedKv.Core.Collections;

/// <summary>A value as the store has it, at an <see cref="IndexPlace"/>. It may have moved on from there.</summary>
internal readonly record struct PlacedValue(Key Place, Key Id, Found Found)
{
    /// <summary>The entry and the value were read at one instant, so the value is at that place.</summary>
    public bool IsCertain { get; init; }
}

/// <param name="Uncovered">The values that the index does not cover. Their places mean nothing.</param>
/// <param name="Next">The place at which the page ends; null if it is the last.</param>
internal sealed record IndexPage(List<PlacedValue> Entries, List<PlacedValue> Uncovered, Key? Next);

/// <summary>Reads a part of one index from the store. Until a migration has ended, it reads global entries.
/// </summary>
/// <remarks>Every method returns null if the definition is outdated, or the index has to be brought up to date.
/// </remarks>
/// <param name="from">The places begin here.</param>
/// <param name="to">They end before this. Null is the end of the index.</param>
internal sealed class IndexPages(
    CollectionStore store, StoredCollection definition, StoredIndex index, byte[] from, byte[]? to)
{
    private readonly LookupRange? _local =
        definition.Layout == CollectionLayout.Local ? new(store.Keys, definition.Revision, index.Number) : null;

    public StoredCollection Definition => definition;

    public StoredIndex Index => index;

    private KeyRange Range => _local?.Between(from, to)
        ?? new(GlobalKeyOf(from), to is null ? KeyRange.Prefix(GlobalKeyOf([])).To : GlobalKeyOf(to));

    public async Task<long?> CountAsync(CancellationToken cancellation) =>
        await store.TryLookUpAsync(new Scan(Range) { Content = ScanContent.Count }, cancellation).ConfigureAwait(false)
            is { } counted
        && (_local is not null || IsStillThere(await store.ReadDefinitionAsync(cancellation).ConfigureAwait(false)))
            ? counted.Count
            : null;

    public async ValueTask<IndexPage?> ReadAsync(Key? after, bool descending, int rows, CancellationToken cancellation)
    {
        var scan = new Scan(Range) { Descending = descending, Limit = rows };
        if (_local is not { } lookup)
        {
            return await ReadGlobalAsync(scan, after, cancellation).ConfigureAwait(false);
        }

        scan = after is { } last ? scan with { After = lookup.KeyOf(last.Span) } : scan;
        if (await store.TryLookUpAsync(scan, cancellation).ConfigureAwait(false) is not { } listed)
        {
            return null;
        }

        var page = new IndexPage(new(listed.Rows.Length), [], listed.Next is { } next ? lookup.PlaceOf(next) : null);
        List<(int Number, Key Key)>? large = null;
        foreach (var row in listed.Rows)
        {
            var place = lookup.PlaceOf(row.Key);
            var id = Key.Of(IndexPlace.IdOf(place.Span));
            if (row.Value.IsEmpty)
            {
                (large ??= []).Add((page.Entries.Count, store.Keys.Value(id.Span)));
            }

            (lookup.IsEntry(row.Key) ? page.Entries : page.Uncovered)
                .Add(new(place, id, new Found(row.Value, row.Revision)) { IsCertain = lookup.IsEntry(row.Key) });
        }

        return large is null ? page : await WithValuesAsync(page, large, cancellation).ConfigureAwait(false);
    }

    /// <summary>Reads the values that were too large for the reply.</summary>
    private async Task<IndexPage> WithValuesAsync(
        IndexPage page, List<(int Number, Key Key)> large, CancellationToken cancellation)
    {
        var values = store.GetManyAsync(large.Select(one => one.Key), cancellation);
        await foreach (var (read, found) in values.Index().ConfigureAwait(false))
        {
            var entry = page.Entries[large[read].Number];
            page.Entries[large[read].Number] = new(entry.Place, entry.Id, found ?? entry.Found);
        }

        page.Entries.RemoveAll(entry => entry.Found.Value.IsEmpty);
        return page;
    }

    /// <summary>Lists the entries, and then reads the values to which they point. An index that is dropped or migrated
    /// loses its entries, so they count only if the definition still has it afterwards.</summary>
    private async Task<IndexPage?> ReadGlobalAsync(Scan scan, Key? after, CancellationToken cancellation)
    {
        if (after is { } last)
        {
            var entry = index.GlobalEntryOf(IndexPlace.FieldOf(last.Span), IndexPlace.IdOf(last.Span));
            scan = scan with { After = store.Keys.Entry(entry.Span) };
        }

        var listed = (Scanned)await store.Whole.SendAsync(scan, cancellation).ConfigureAwait(false);
        var keys = listed.Rows.Select(row => store.Keys.Value(row.Value.Span)).Prepend(store.Keys.Definition(0));
        var page = new IndexPage([], [], listed is { Next: not null, Rows: [.., var end] } ? PlaceOf(end) : null);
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

    private bool IsStillThere(StoredCollection? stored) =>
        stored is { Layout: CollectionLayout.Global or CollectionLayout.Migrating } && stored.Find(index.Name) == index;

    private Key GlobalKeyOf(byte[] bound) => store.Keys.Entry([.. IndexPlace.StartOfIndex(index.Number), .. bound]);
}
