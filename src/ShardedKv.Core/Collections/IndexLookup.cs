using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;

namespace ShardedKv.Core.Collections;

/// <summary>Runs a query. It merges the pages of an index with the values that the stored index does not show: those
/// that it does not cover, and those that the caller's transaction has written.</summary>
internal sealed class IndexLookup<T>(KvCollection<T> collection, CollectionReader<T> reader, KvQuery<T> query)
{
    /// <summary>Many callers take only a screenful of results, so the first page is short. The next ones grow.
    /// </summary>
    private const int FirstRows = 25;

    private const int RowsMax = 500;

    private const string HowToBuild =
        "WithCollection builds it in the background, and BuildIndexesAsync builds it and waits.";

    /// <summary>A lookup has its result without that work, so it does not wait long for it.</summary>
    private static readonly TimeSpan CoveringTimeMax = TimeSpan.FromSeconds(1);

    private readonly string _name = query.Index.Name;
    private readonly CollectionStore _store = reader.Store;

    /// <summary>How many of its results a lookup remembers, at about 40 bytes each.</summary>
    public int RememberedMax { get; init; } = 1_000_000;

    public IAsyncEnumerable<KvEntry<T>> FindAsync(CancellationToken cancellation) =>
        FindAsync(static (entry, _) => entry, cancellation);

    /// <summary>A caller that changes what it finds can move a value ahead in the index, and would find it there again,
    /// perhaps for ever. So the lookup remembers its results. When it cannot remember more, it no longer goes beyond
    /// the entry that is then the last.</summary>
    /// <param name="resultOf">Also gets the bytes that the value takes in the store.</param>
    public async IAsyncEnumerable<TResult> FindAsync<TResult>(
        Func<KvEntry<T>, int, TResult> resultOf, [EnumeratorCancellation] CancellationToken cancellation)
    {
        var (returned, last) = (new HashSet<UInt128>(), default(Key?));
        var matches = MatchesAsync(null, query.IsDescending, FirstRows, cancellation);
        await foreach (var match in matches.ConfigureAwait(false))
        {
            if (query.IsDescending ? match.Place < last : match.Place > last)
            {
                yield break;
            }

            if (!query.HasOneField)
            {
                var fingerprint = FingerprintOf(match.Id.Span);
                if (last is null ? !returned.Add(fingerprint) : !match.IsFirst || returned.Contains(fingerprint))
                {
                    continue;
                }

                if (last is null && returned.Count == RememberedMax)
                {
                    last = await MatchesAsync(null, !query.IsDescending, 1, cancellation).Select(end => end.Place)
                        .FirstOrDefaultAsync(match.Place, cancellation).ConfigureAwait(false);
                }
            }

            yield return resultOf(Checked(match), match.Found.Value.Length);
        }
    }

    public async Task<KvPage<T>> PageAsync(int size, string? after, CancellationToken cancellation)
    {
        var cursor = new PageCursor(collection.Name, _name);
        var start = cursor.PlaceIn(after) is { } place ? Key.Of(place) : default(Key?);

        // Only a value's first entry counts, so that no later page has it again. One more result than the page has
        // tells whether there is a next page.
        var matches = await MatchesAsync(start, query.IsDescending, Math.Min(size + 1, RowsMax), cancellation)
            .Where(match => match.IsFirst).DistinctBy(match => match.Id).Take(size + 1)
            .ToListAsync(cancellation).ConfigureAwait(false);
        var next = matches.Count > size ? cursor.TextOf(matches[^2].Place.Span) : null;
        return new([.. matches.Take(size).Select(Checked)], next);
    }

    /// <summary>The store counts the entries. If that is not enough, the values are read.</summary>
    public async Task<long> CountAsync(CancellationToken cancellation)
    {
        var countsEntries = reader.Written().Count == 0 && (query.HasOneField || !query.Index.HasSeveral);
        return (countsEntries && await OpenAsync(cancellation).ConfigureAwait(false) is { } pages
                ? await pages.CountAsync(cancellation).ConfigureAwait(false)
                : null)
            ?? await MatchesAsync(null, query.IsDescending, RowsMax, cancellation)
                .LongCountAsync(match => match.IsFirst, cancellation).ConfigureAwait(false);
    }

    /// <summary>A short ID stands for itself, together with its length.</summary>
    private static UInt128 FingerprintOf(ReadOnlySpan<byte> id)
    {
        Span<byte> bytes = stackalloc byte[SHA256.HashSizeInBytes];
        if (id.Length < 16)
        {
            id.CopyTo(bytes);
            bytes[15] = (byte)id.Length;
        }
        else
        {
            SHA256.HashData(id, bytes);
        }

        return BinaryPrimitives.ReadUInt128LittleEndian(bytes);
    }

    /// <summary>Waits while the index is being built.</summary>
    /// <returns>Null if the collection has neither a definition nor values.</returns>
    private async ValueTask<IndexPages?> OpenAsync(CancellationToken cancellation)
    {
        var definition = _store.Remembered;
        if (definition?.Find(_name) is { IsComplete: true } known && known.Kind == query.Index.Kind)
        {
            return new(_store, definition, known, query.From, query.To);
        }

        for (var attempts = _store.Attempts(); ; await WaitForBuildAsync(attempts, cancellation).ConfigureAwait(false))
        {
            definition = await _store.ReadDefinitionAsync(cancellation).ConfigureAwait(false);
            if (definition is null && await _store.HasValuesAsync(cancellation).ConfigureAwait(false))
            {
                // Either the first put has come just now, or a recovery has lost the definition.
                definition = await _store.ReadDefinitionAsync(cancellation).ConfigureAwait(false);
            }
            else if (definition is null or { IsDropped: true })
            {
                return null;
            }

            // Find throws if the program defines the index differently.
            var stored = definition?.Find(_name);
            if (stored is not null && collection.Find(stored) is not null && stored.IsComplete)
            {
                return new(_store, definition!, stored, query.From, query.To);
            }

            if (stored is null && (query.Index.IsOptional || !collection.IsBuiltInBackground))
            {
                throw Incomplete($"{HowToBuild} Neither adds an optional index.");
            }
        }
    }

    private async Task WaitForBuildAsync(RetryLoop attempts, CancellationToken cancellation)
    {
        if (await new CollectionNotes(_store).ReadAsync(NoteKind.FailedBuild, cancellation).ConfigureAwait(false)
            is { } note && note.Index == _name)
        {
            throw Incomplete($"Its build has failed. {note.Text}");
        }

        var pause = attempts.NextPause() ?? throw Incomplete($"The lookup has waited until its timeout. {HowToBuild}");
        await Task.Delay(pause, cancellation).ConfigureAwait(false);
    }

    private async IAsyncEnumerable<Match> MatchesAsync(
        Key? after, bool descending, int rows, [EnumeratorCancellation] CancellationToken cancellation)
    {
        // A loop that changes what it finds must not find its own changes, so later writes add no places.
        var written = reader.Written();
        while (await NextPageAsync(after, descending, rows, cancellation).ConfigureAwait(false) is var (pages, page))
        {
            var entries = written.Count + page.Uncovered.Count == 0 ? page.Entries : Merged(pages, page);
            await (page.Uncovered.Count > 0 ? CoverAsync(page, cancellation) : Task.CompletedTask)
                .ConfigureAwait(false);
            foreach (var entry in entries)
            {
                if (MatchOf(pages, entry, descending) is { } match)
                {
                    yield return match;
                }
            }

            if (page.Next is null)
            {
                yield break;
            }

            (after, rows) = (page.Next, Math.Min(4 * rows, RowsMax));
        }

        List<PlacedValue> Merged(IndexPages pages, IndexPage page)
        {
            var unlisted = page.Uncovered.Where(one => !written.ContainsKey(one.Id)).Concat(
                from write in written
                where write.Value is not null
                select new PlacedValue(default, write.Key, new Found(write.Value!.Value, default)));
            var placed = from value in unlisted
                         from place in PlacesOf(pages, value.Id, StoredValue.Decode(value.Found.Value)!)
                         where IsInPage(place)
                         select value with { Place = place };
            var all = page.Entries.Where(one => !written.ContainsKey(one.Id)).Concat(placed);
            return [.. descending ? all.OrderByDescending(one => one.Place) : all.OrderBy(one => one.Place)];

            bool IsInPage(Key place) =>
                !(descending ? place >= after || place < page.Next : place <= after || place > page.Next);
        }
    }

    /// <returns>Null if there is no collection.</returns>
    private async ValueTask<(IndexPages Pages, IndexPage Page)?> NextPageAsync(
        Key? after, bool descending, int rows, CancellationToken cancellation)
    {
        RetryLoop? attempts = null;
        while (await OpenAsync(cancellation).ConfigureAwait(false) is { } pages)
        {
            if (await pages.ReadAsync(after, descending, rows, cancellation).ConfigureAwait(false) is { } page)
            {
                return (pages, page);
            }

            await (attempts is null ? Task.CompletedTask : _store.PauseAsync(attempts, cancellation))
                .ConfigureAwait(false);
            attempts ??= _store.Attempts();
            if (await _store.ReadDefinitionAsync(cancellation).ConfigureAwait(false)
                is { Layout: CollectionLayout.Local } now
                && now.Revision == pages.Definition.Revision)
            {
                // The index lacks more values than a reply can bring along.
                var number = pages.Index.Number;
                var lacking =
                    _store.Current.IdsByCoverageAsync(coverage => !Coverage.Has(coverage, number), cancellation);
                await new IndexBuild<T>(collection, _store).CoverAsync(lacking, cancellation).ConfigureAwait(false);
            }
        }

        return null;
    }

    /// <summary>Adds uncovered values to the index, which saves later lookups their work. A transaction would have to
    /// be repeated for it, and a reader at a weaker tier may be unable to write.</summary>
    private async Task CoverAsync(IndexPage page, CancellationToken cancellation)
    {
        if (!reader.IsInTransaction && _store.Whole.Options is { Tier: null, Fence: null })
        {
            var build = new IndexBuild<T>(collection, new(_store.Whole.WithTimeout(CoveringTimeMax), _store.Keys));
            await build.TryCoverAsync([.. page.Uncovered.Select(one => one.Id)], cancellation).ConfigureAwait(false);
        }
    }

    /// <returns>Null if the value is no longer at that place.</returns>
    private Match? MatchOf(IndexPages pages, PlacedValue entry, bool descending)
    {
        if (reader.SeenOf(entry.Id, entry.Found) is not { } found)
        {
            return null;
        }

        var own = collection.Find(pages.Index)!;
        if (entry.IsCertain && ReferenceEquals(found, entry.Found) && !own.HasSeveral)
        {
            return new(entry.Place, entry.Id, found, own, IsFirst: true);
        }

        var places = PlacesOf(pages, entry.Id, StoredValue.Decode(found.Value)!);
        return places.Contains(entry.Place)
            ? new(entry.Place, entry.Id, found, own, entry.Place == (descending ? places.Max() : places.Min()))
            : null;
    }

    /// <summary>The places of a value that match the query.</summary>
    private List<Key> PlacesOf(IndexPages pages, Key id, StoredValue value) =>
    [
        .. (value.FieldsIn(pages.Definition, pages.Index, id)
                ?? collection.Compute(_store, pages.Index, id, value, query)!)
            .Select(field => IndexPlace.Of(field.Span, id.Span)).Where(place => query.Contains(place.Span)),
    ];

    private KvEntry<T> Checked(Match match)
    {
        var result = reader.EntryOf(match.Id, match.Found);
        return match.Index.Has(result.Value, IndexPlace.FieldOf(match.Place.Span))
            ? result
            : throw new KvIndexException(_name, collection.ChangedFunction(_name, match.Id));
    }

    private KvIndexException Incomplete(string why) =>
        new(_name, $"The index '{_name}' of '{collection.Name}' is not complete. {why}");

    /// <summary>An entry with its value.</summary>
    /// <param name="IsFirst">Whether the value has no earlier entry in the query's range and order.</param>
    private readonly record struct Match(Key Place, Key Id, Found Found, KvIndex<T> Index, bool IsFirst);
}
