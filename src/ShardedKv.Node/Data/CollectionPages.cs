using System.Text;
using ShardedKv.Core.Collections;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Typed;
using ShardedKv.Http.Json;
using ShardedKv.Http.Routes;
using static ShardedKv.Node.Data.DataCall;

namespace ShardedKv.Node.Data;

/// <summary>Lists a collection's values, or looks them up by the fields that they name themselves.</summary>
internal sealed class CollectionPages(DataCall call, CollectionStore store, StoredCollection definition)
{
    private const int IdBytesMax = 1_024;

    private readonly bool _isDescending = call[QueryNames.Order] == "descending";
    private readonly bool _wantsTotal = call.IsTrue(QueryNames.Total);
    private readonly long _offset =
        call[QueryNames.After] is null ? Math.Min(call.NumberOf(QueryNames.Offset) ?? 0, int.MaxValue) : 0;

    /// <summary>Why the application has last failed to index a value.</summary>
    private string? Failure { get; init; }

    public static async Task<ValuesDocument> ReadAsync(DataCall call)
    {
        for (Revision? tried = null; ;)
        {
            var (store, definition) = await call.CollectionAsync().ConfigureAwait(false);
            var note = await new CollectionNotes(store).ReadAsync(NoteKind.FailedBuild, call.Cancellation)
                .ConfigureAwait(false);
            var pages = new CollectionPages(call, store, definition) { Failure = note?.Text };
            if (pages.QueryOf() is not { } query)
            {
                return await pages.ListAsync().ConfigureAwait(false);
            }

            if (await pages.LookUpAsync(query).ConfigureAwait(false) is { } page)
            {
                return page;
            }

            var names = query.Conditions.Select(condition => $"'{condition.Index.Name}'").Distinct();
            tried = tried != definition.Revision ? definition.Revision : throw Refused(
                $"The index {string.Join(" or ", names)} lacks many values. A running program that defines it adds "
                + "them within 30 s. Until then, find the values by their IDs.");
        }
    }

    public static StoredIndex IndexOf(CollectionStore store, StoredCollection definition, string name) =>
        definition.Find(name) ?? throw Missing(
            $"The collection {Quoted(store.Name)} has no index named {Quoted(name)}. " + (definition.Indexes.IsEmpty
                ? "It has none."
                : $"It has {QuotedText.Listed(definition.Indexes.Select(index => $"'{index.Name}'"))}."));

    /// <exception cref="ArgumentException">No value can have this ID.</exception>
    public static Key IdOf(string id) => TextKeys.Strict.GetBytes(id) is { Length: > 0 and <= IdBytesMax } bytes
        ? Key.Of(bytes)
        : throw new ArgumentException($"The ID of a value must have 1 to {IdBytesMax} bytes.");

    /// <returns>Null for a listing by IDs.</returns>
    private FieldQuery? QueryOf()
    {
        var where = call[QueryNames.Where] is { } text ? TextConditions.Read(text, CompleteIndexOf) : [];
        var isBounded = Array.Exists(
            [QueryNames.Is, QueryNames.Prefix, QueryNames.From, QueryNames.To], name => BoundOf(name) is not null);
        var index = call[QueryNames.Index] is { } name ? CompleteIndexOf(name) : null;
        if (index is null && (where is [] || isBounded))
        {
            return where is []
                ? null
                : throw new ArgumentException("Bounds on the IDs cannot be combined with 'where'. Name their index.");
        }

        // Unlike in a program's query, each condition on an index of several fields can be met by another field.
        var query = index is null ? new FieldQuery([.. where])
            : isBounded || where is [] ? new FieldQuery([TextConditions.Of(index, BoundOf), .. where])
            : new FieldQuery([.. where]).OrderBy(IndexShape.Of(index), descending: false);
        foreach (var condition in query.Checked().Conditions.Where(one => one.Nulls == NullUse.Needed))
        {
            if (!definition.Find(condition.Index.Name)!.HasNulls)
            {
                throw Refused($"The index '{condition.Index.Name}' lacks its nulls. {IndexPages.WaitsForUpgrade}");
            }
        }

        return _isDescending ? query.Descending() : query;
    }

    /// <summary>An empty field is one that a value can have.</summary>
    private string? BoundOf(string name) => name == QueryNames.Is ? call.TextOf(name) : call[name];

    private StoredIndex CompleteIndexOf(string name) => IndexOf(store, definition, name) is { IsComplete: true } index
        ? index
        : throw Refused($"The index '{name}' is not complete. The application builds it while it runs.");

    private async Task<ValuesDocument> ListAsync()
    {
        KeyRange?[] bounds =
        [
            KeyOf(QueryNames.Is) is { } only ? KeyRange.Only(only) : null,
            KeyOf(QueryNames.Prefix) is { } prefix ? KeyRange.Prefix(prefix) : null,
            new(KeyOf(QueryNames.From), KeyOf(QueryNames.To) is { } last ? KeyRange.Only(last).To : null),
        ];
        var range = bounds.OfType<KeyRange>().Aggregate(store.Keys.Values, (both, one) => both.Intersect(one));
        if (range.IsEmpty)
        {
            return new() { Total = _wantsTotal ? 0 : null };
        }

        var scan = new Scan(range)
        {
            Descending = _isDescending,
            Limit = call.Limit,
            After = call[QueryNames.After] is { } after ? store.Keys.Value(IdOf(after).Span) : null,
        };
        if (_offset > 0)
        {
            var keys = scan with { Content = ScanContent.Keys, Limit = (int)Math.Min(_offset, Scan.LimitMax) };
            var skipped =
                store.Whole.RowsAsync(keys, call.Cancellation).Take((int)_offset).Select(row => (Key?)row.Key);
            scan = scan with { After = await skipped.LastOrDefaultAsync(call.Cancellation).ConfigureAwait(false) };
        }

        var (page, start) =
            (await call.Store.ExpectAsync<Scanned>(scan).ConfigureAwait(false), new KeyPrefix(store.Keys.Value([])));
        return new()
        {
            Values = [.. page.Rows.Select(
                row => DocumentOf(start.Remove(row.Key), StoredValue.Decode(row.Value)!, row.Revision))],
            Next = page.Next is { } next ? TextKeys.TextOf(start.Remove(next)) : null,
            Total = _wantsTotal
                ? (await call.Store.ExpectAsync<Scanned>(new Scan(range) { Content = ScanContent.Count })
                    .ConfigureAwait(false)).Count
                : null,
        };

        Key? KeyOf(string name) => BoundOf(name) is { } id ? store.Keys.Value(Encoding.UTF8.GetBytes(id)) : null;
    }

    /// <returns>Null if the definition has changed, or too many values are missing in an index.</returns>
    private async Task<ValuesDocument?> LookUpAsync(FieldQuery query)
    {
        var (cursor, pages) = (new PageCursor(store.Name, query), new IndexPages(store, definition, query));
        var (after, toSkip) = (cursor.PlaceIn(call[QueryNames.After]), _offset);
        while (await pages.ReadAsync(after, call.Limit, toSkip, hasRepeats: false, call.Cancellation)
            .ConfigureAwait(false) is { } page)
        {
            var matches = MatchesIn(page);
            var passed = (int)Math.Min(matches.Count, toSkip -= page.Skipped);
            (after, toSkip) = (page.Next, toSkip - passed);
            if (after is not null && passed == matches.Count && page.Skipped + passed + toSkip > 0)
            {
                continue;
            }

            var total = _wantsTotal ? await CountAsync(query.ToCount()).ConfigureAwait(false) : null;
            return _wantsTotal && total is null ? null : new()
            {
                Values =
                [
                    .. from entry in matches.Skip(passed)
                       select DocumentOf(entry.Id, StoredValue.Decode(entry.Found.Value)!, entry.Found.Revision),
                ],
                Unindexed = page.Uncovered is [] ? null : [.. page.Uncovered.Select(one => TextKeys.TextOf(one.Id))],
                Next = after is { } next ? cursor.TextOf(next.Span, page.IsOfScan) : null,
                Total = total,
            };
        }

        return null;
    }

    /// <inheritdoc cref="LookUpAsync"/>
    private async Task<long?> CountAsync(FieldQuery query)
    {
        var pages = new IndexPages(store, definition, query);
        if (await pages.CountAsync(call.Cancellation).ConfigureAwait(false) is { } counted)
        {
            return counted.Skipped;
        }

        var (after, count) = (default(Key?), 0L);
        while (await pages.ReadAsync(after, JournalRoutes.RowsMax, 0, hasRepeats: false, call.Cancellation)
            .ConfigureAwait(false) is { } page)
        {
            count += MatchesIn(page).Count;
            if ((after = page.Next) is null)
            {
                return count;
            }
        }

        return null;
    }

    /// <summary>A value matches by the fields that it names, and not at all if it has moved on since its entry was
    /// read.
    /// </summary>
    private List<PlacedValue> MatchesIn(IndexPage page) => page.Entries.FindAll(entry => entry.IsCertain
        || page.Query.PlacesOf(
            ValueEntries.LocalEntriesOf(ValueRewrites.NamedFields(
                definition, entry.Id, StoredValue.Decode(entry.Found.Value)!), withNulls: true),
            entry.Id.Span).Contains(entry.Place));

    private ValueDocument DocumentOf(Key id, StoredValue value, Revision revision)
    {
        var document = new ValueDocument { Id = TextKeys.TextOf(id), Revision = revision.Value };
        foreach (var index in definition.Indexes)
        {
            if (value.KnownIn(definition, index, id) is var (_, fields, nulls))
            {
                document.Indexed[index.Name] =
                [
                    .. from field in fields.Concat(nulls ?? [])
                       where !field.Span.SequenceEqual(FieldEncoding.NoField)
                       select FieldText.Format(index, field.Span),
                ];
            }
        }

        if (Failure is not null
            && definition.Indexes.Any(index => index.IsComplete && !document.Indexed.ContainsKey(index.Name)))
        {
            document.Problem = $"The application has not indexed this value. It reports: {Failure}";
        }

        var bytesMax = call.IsTrue(QueryNames.Whole) ? StoreLimits.ValueBytesCeiling : JournalRoutes.PayloadBytesMax;
        return PayloadText.Fill(document, value.Payload, bytesMax);
    }
}
