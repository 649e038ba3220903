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

    public static async Task<ValuesDocument> ReadAsync(DataCall call)
    {
        for (Revision? tried = null; ;)
        {
            var (store, definition) = await call.CollectionAsync().ConfigureAwait(false);
            var pages = new CollectionPages(call, store, definition);
            if (call[QueryNames.Index] is not { } name)
            {
                return await pages.ListAsync().ConfigureAwait(false);
            }

            if (await pages.LookUpAsync(IndexOf(store, definition, name)).ConfigureAwait(false) is { } page)
            {
                return page;
            }

            tried = tried != definition.Revision ? definition.Revision : throw Refused(
                $"The application has yet to add many values to the index '{name}'. It does so within 30 s while it "
                + "runs. Until then, find the values by their IDs.");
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

    /// <summary>What follows all that begins with these bytes; null if nothing does.</summary>
    private static byte[]? Behind(byte[] start) =>
        start.Length == 0 ? null : KeyRange.Prefix(Key.Of(start)).To?.Span.ToArray();

    private async Task<ValuesDocument> ListAsync()
    {
        var (from, to) = Bounds(
            text => Encoding.UTF8.GetBytes(text), text => Encoding.UTF8.GetBytes(text), id => [.. id, 0]);
        var range = store.Keys.Values.Intersect(new(store.Keys.Value(from), to is null ? null : store.Keys.Value(to)));
        if (range.IsEmpty)
        {
            return new();
        }

        var scan = new Scan(range)
        {
            Descending = _isDescending,
            Limit = call.Limit,
            After = call[QueryNames.After] is { } after ? store.Keys.Value(IdOf(after).Span) : null,
        };
        var (page, start) =
            (await call.Store.ExpectAsync<Scanned>(scan).ConfigureAwait(false), new KeyPrefix(store.Keys.Value([])));
        return new()
        {
            Values = [.. page.Rows.Select(
                row => DocumentOf(start.Remove(row.Key), StoredValue.Decode(row.Value)!, row.Revision))],
            Next = page.Next is { } next ? TextKeys.TextOf(start.Remove(next)) : null,
        };
    }

    /// <returns>Null if the definition has changed, or too many values are missing in the index.</returns>
    private async Task<ValuesDocument?> LookUpAsync(StoredIndex index)
    {
        if (!index.IsComplete)
        {
            throw Refused($"The index '{index.Name}' is not complete. The application builds it while it runs.");
        }

        var cursor = new PageCursor(store.Name, index.Name);
        var after = cursor.PlaceIn(call[QueryNames.After]) is { } place ? Key.Of(place) : default(Key?);
        var (from, to) = Bounds(
            text => FieldText.Parse(index, text), text => FieldText.Parse(index, text, isBeginning: true), Behind);
        if (to is not null && from.AsSpan().SequenceCompareTo(to) >= 0)
        {
            return new();
        }

        var pages = new IndexPages(store, definition, index, from, to);
        if (await pages.ReadAsync(after, _isDescending, call.Limit, call.Cancellation)
            .ConfigureAwait(false) is not { } page)
        {
            return null;
        }

        return new()
        {
            Values =
            [
                .. from entry in page.Entries
                   let value = StoredValue.Decode(entry.Found.Value)!
                   where entry.Place == FirstPlaceOf(entry.Id, value)
                   select DocumentOf(entry.Id, value, entry.Found.Revision),
            ],
            Unindexed = page.Uncovered is [] ? null : [.. page.Uncovered.Select(one => TextKeys.TextOf(one.Id))],
            Next = page.Next is { } next ? cursor.TextOf(next.Span) : null,
        };

        // A value is shown at its first matching field, and not at all if it has moved on since its entry was read.
        Key? FirstPlaceOf(Key id, StoredValue value)
        {
            var places = (value.FieldsIn(definition, index, id) ?? [])
                .Select(field => IndexPlace.Of(field.Span, id.Span))
                .Where(one => one.Span.SequenceCompareTo(from) >= 0
                    && (to is null || one.Span.SequenceCompareTo(to) < 0))
                .Cast<Key?>();
            return _isDescending ? places.Max() : places.Min();
        }
    }

    /// <summary>The range that all given bounds allow. A null end is the end of the collection or the index.</summary>
    /// <param name="after">Gives what follows a whole field or ID.</param>
    private (byte[] From, byte[]? To) Bounds(
        Func<string, byte[]> whole, Func<string, byte[]> beginning, Func<byte[], byte[]?> after)
    {
        var order = Comparer<byte[]?>.Create((one, other) => one.AsSpan().SequenceCompareTo(other));
        var (exact, prefix) = (Read(call.TextOf(QueryNames.Is), whole), Read(call[QueryNames.Prefix], beginning));
        var (first, last) = (Read(call[QueryNames.From], whole), Read(call[QueryNames.To], whole));
        byte[]?[] ends = [exact is null ? null : after(exact), Behind(prefix ?? []), last is null ? null : after(last)];
        return (new[] { exact, prefix, first }.Max(order) ?? [], ends.Min(order));

        static byte[]? Read(string? text, Func<string, byte[]> encode) => text is null ? null : encode(text);
    }

    private ValueDocument DocumentOf(Key id, StoredValue value, Revision revision)
    {
        var document = new ValueDocument { Id = TextKeys.TextOf(id), Revision = revision.Value };
        foreach (var index in definition.Indexes)
        {
            if (value.FieldsIn(definition, index, id) is { } fields)
            {
                document.Indexed[index.Name] = [.. fields.Select(field => FieldText.Format(index, field.Span))];
            }
        }

        var bytesMax = call.IsTrue(QueryNames.Whole) ? StoreLimits.ValueBytesCeiling : JournalRoutes.PayloadBytesMax;
        return PayloadText.Fill(document, value.Payload, bytesMax);
    }
}
