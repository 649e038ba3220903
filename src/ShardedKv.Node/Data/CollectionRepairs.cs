using System.Text;
using ShardedKv.Core.Collections;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Typed;
using ShardedKv.Http.Json;
using ShardedKv.Http.Routes;
using ShardedKv.Persistence.Projections;
using static ShardedKv.Node.Data.DataCall;

namespace ShardedKv.Node.Data;

/// <summary>Changes and deletes single values of a collection, and drops and migrates it.</summary>
internal static class CollectionRepairs
{
    private const string LookupsMayFail =
        "If the application cannot deserialize the value, the lookups that find it fail until you correct that. ";

    public static async Task<RepairDocument> PutAsync(DataCall call, ReadOnlyMemory<byte> payload)
    {
        var (store, definition) = await call.CollectionAsync().ConfigureAwait(false);
        var (id, named) = (CollectionPages.IdOf(call[QueryNames.Id]!), NameOfValue(call, store));
        CheckPut(store, definition, payload.Length, known: 0);
        var (before, revision) = await ReadAsync(call, store, id).ConfigureAwait(false);
        var model = before?.Payload ?? await ModelAsync(call, store).ConfigureAwait(false);
        var changes = "";
        if (model is { } json && JsonChanges.FaultOf(json) is null)
        {
            payload = AsUtf8(payload);
            changes = JsonChanges.FaultOf(payload) is { } fault
                ? throw new ArgumentException($"The collection's values are JSON, but the new one is not: {fault}.")
                : JsonChanges.Describe(json, payload, onlyTypes: before is null);
        }

        if (before?.Payload.Span.SequenceEqual(payload.Span) == true)
        {
            return new() { Count = 0, Message = $"Nothing was changed, because {named} is like that already." };
        }

        var known = (await AskForFieldsAsync(call, store, definition, (id, payload)).ConfigureAwait(false))[0];
        var later = known.Count < definition.Indexes.Length ? WhenIndexed(definition) : "";
        call.Confirm(
            $"This {(before is null ? "adds" : "replaces")} {named}. {later}{(later.Length > 0 ? LookupsMayFail : "")}"
            + $"{await ReadModelNoteAsync(call, store.Name).ConfigureAwait(false)}".TrimEnd() + changes,
            revision);
        await WriteAsync(call, store, id, async (writer, current) =>
        {
            var fields = current.Version == definition.Version
                ? known
                : (await AskForFieldsAsync(call, store, current, (id, payload)).ConfigureAwait(false))[0];
            CheckPut(store, current, payload.Length, known: 0);
            await writer.PutAsync(current, id, payload, fields).ConfigureAwait(false);
        }).ConfigureAwait(false);
        return new() { Count = 1, Message = $"Stored {named}. {later}".TrimEnd() };
    }

    public static async Task<RepairDocument> DeleteAsync(DataCall call)
    {
        var (store, _) = await call.CollectionAsync().ConfigureAwait(false);
        var (id, named) = (CollectionPages.IdOf(call[QueryNames.Id]!), NameOfValue(call, store));
        var (stored, revision) = await ReadAsync(call, store, id).ConfigureAwait(false);
        var before = stored
            ?? throw Missing($"The collection {Quoted(store.Name)} has no value {Quoted(call[QueryNames.Id]!)}.");
        var shown = PayloadText.IsText(before.Payload.Span)
            ? $"\n{QuotedText.Excerpt(Encoding.UTF8.GetString(before.Payload.Span), QuotedText.QuotationCharactersMax)}"
            : "";
        call.Confirm(
            $"This deletes {named} for good. {await ReadModelNoteAsync(call, store.Name).ConfigureAwait(false)}".TrimEnd()
            + shown,
            revision);
        await WriteAsync(call, store, id, (writer, _) => writer.DeleteAsync(id)).ConfigureAwait(false);
        return new() { Count = 1, Message = $"Deleted {named}." };
    }

    public static async Task<RepairDocument> DropAsync(DataCall call)
    {
        var (store, _) = await call.CollectionAsync().ConfigureAwait(false);
        call.BeginStep("counting");
        var count = await CountAsync(call, store).ConfigureAwait(false);
        var values = count is { } known ? Counted(known, "value") : "values";
        call.Confirm(
            $"This deletes the collection {Quoted(store.Name)} and its {values} for good. "
            + await ReadModelNoteAsync(call, store.Name).ConfigureAwait(false),
            revision: count);
        call.BeginStep("deleting", count);
        await new CollectionChanges(store).DropAsync(call.Cancellation).ConfigureAwait(false);
        return new() { Count = count, Message = $"The collection and its {values} have been deleted." };
    }

    public static async Task<RepairDocument> DropIndexAsync(DataCall call)
    {
        var (store, definition) = await call.CollectionAsync().ConfigureAwait(false);
        var name = call[QueryNames.Index]!;
        call.BeginStep("removing entries");
        if (definition.Find(name) is null)
        {
            // An interrupted call has removed the index already, and may have left entries of it.
            await new CollectionChanges(store).RemoveUnusedEntriesAsync(call.Cancellation).ConfigureAwait(false);
        }

        var index = CollectionPages.IndexOf(store, definition, name);
        call.Confirm(
            $"This removes the index '{name}' of {Quoted(store.Name)}. The values stay. Lookups in it fail"
            + $"{(index.IsUnique ? ", and its field can be repeated," : "")} until a program that defines it has built "
            + "it again.",
            definition.Version);
        await new CollectionChanges(store).DropIndexAsync(name, call.Cancellation).ConfigureAwait(false);
        return new() { Message = "The index has been dropped." };
    }

    public static async Task<RepairDocument> MigrateAsync(DataCall call)
    {
        var (store, definition) = await call.CollectionAsync().ConfigureAwait(false);
        if (definition.Layout == CollectionLayout.Global)
        {
            call.Confirm(
                $"This gives {Quoted(store.Name)} local indexes now, and each of its values a new revision.");
        }

        call.BeginStep("migrating");
        return await new CollectionChanges(store).MigrateAsync(call.Cancellation).ConfigureAwait(false)
            ? new() { Message = "The collection has been migrated." }
            : new() { Message = "The collection has local indexes already." };
    }

    /// <summary>Refuses a value that the collection cannot take.</summary>
    /// <param name="known">The number of indexes whose fields are known for it.</param>
    public static void CheckPut(CollectionStore store, StoredCollection definition, int bytes, int known)
    {
        var refusal = definition.IsDropped ? "is being dropped. If that was interrupted, drop it again to finish"
            : known == definition.Indexes.Length ? null
            : definition.Layout != CollectionLayout.Local
                ? "has global indexes, whose entries only the application can write. Try again when the store has "
                    + "migrated it, or wait for that with 'skv collection migrate'"
            : bytes > StoredValue.UncoveredBytesMax
                ? $"takes at most {StoredValue.UncoveredBytesMax} bytes of a value that the application has yet to "
                    + "index"
            : null;
        if (refusal is not null)
        {
            throw Refused($"The collection {Quoted(store.Name)} {refusal}.");
        }
    }

    /// <summary>Has the running application compute the values' fields, if one of them must be unique.</summary>
    /// <returns>A list for each value, which is empty if that is to be indexed later.</returns>
    public static async Task<List<List<IndexFields>>> AskForFieldsAsync(
        DataCall call, CollectionStore store, StoredCollection definition,
        params (Key Id, ReadOnlyMemory<byte> Payload)[] values)
    {
        if (!definition.Indexes.Any(index => index.IsUnique) || call.IsTrue(QueryNames.SkipUniqueCheck)
            || await store.IsBelowLookupsAsync(call.Cancellation).ConfigureAwait(false))
        {
            return [.. values.Select(_ => new List<IndexFields>())];
        }

        // The caller has its rights on the collection, and the question is outside of that.
        var known = await new FieldRequests(new(call.Unchecked.Store, store.Keys))
            .AskAsync(definition, values, call.Cancellation).ConfigureAwait(false);
        foreach (var (place, (id, _)) in values.Index())
        {
            if (UniqueIndexBeyond(known.ElementAtOrDefault(place) ?? [], definition) is { } index)
            {
                throw Refused(
                    $"The index '{index.Name}' of {Quoted(store.Name)} is unique, and no running application has told "
                    + $"the field of {Quoted(TextKeys.TextOf(id))}. Start one that registers the collection, and try "
                    + $"again. To risk a repeated field instead, give skv the option --{QueryNames.SkipUniqueCheck}.");
            }
        }

        return known;
    }

    public static StoredIndex? UniqueIndexBeyond(List<IndexFields> known, StoredCollection definition) =>
        definition.Indexes.FirstOrDefault(index => index.IsUnique && !known.Exists(one => one.Index.Name == index.Name));

    /// <summary>Any stored value, which shows what the collection's values are like; null if it has none.</summary>
    public static ValueTask<ReadOnlyMemory<byte>?> ModelAsync(DataCall call, CollectionStore store) =>
        store.ValuesAsync(new Scan(store.Keys.Values) { Limit = 1 }, call.Cancellation)
            .Select(row => (ReadOnlyMemory<byte>?)row.Stored.Payload).FirstOrDefaultAsync();

    /// <summary>A sentence about values that were stored without their fields, or nothing.</summary>
    public static string WhenIndexed(StoredCollection definition) => definition.Indexes.IsEmpty ? ""
        : "The application's lookups see the change at once. An application that has registered the collection "
        + "updates the indexes within 30 s. "
        + (definition.Indexes.Any(index => index.IsUnique)
            ? "Only then is a changed unique field checked, and health warns if it is repeated. "
            : "");

    /// <returns>Null if the values are too many to count within the timeout.</returns>
    public static async Task<long?> CountAsync(DataCall call, CollectionStore store) =>
        (await call.View.AskAsync(new Scan(store.Keys.Values) { Content = ScanContent.Count }, null, call.Cancellation)
            .ConfigureAwait(false) as Scanned)?.Count;

    /// <summary>A sentence if a projection writes the collection, or nothing.</summary>
    public static async Task<string> ReadModelNoteAsync(DataCall call, string collection)
    {
        await foreach (var journal in DataOverview.JournalsAsync(call.Unchecked).ConfigureAwait(false))
        {
            await foreach (var name in ProjectionRows.NamesAsync(call.Unchecked, journal).ConfigureAwait(false))
            {
                if (await new ProjectionRows(call.Unchecked, new(journal, name)).ReadAsync().ConfigureAwait(false)
                        is { Row.ReadModelPrefix: { Length: > 0 } prefix }
                    && collection.StartsWith(prefix, StringComparison.Ordinal))
                {
                    return $"The collection belongs to the projection '{name}', so a rebuild makes it anew from the "
                        + "events. ";
                }
            }
        }

        return "";
    }

    /// <summary>Writes by the present definition, in a transaction that is repeated if that changes.</summary>
    public static Task TransactAsync(
        CollectionStore store, Func<CollectionWriter, StoredCollection, KvTransaction, Task> write,
        CancellationToken cancellation) =>
        store.Whole.TransactAsync(
            async transaction =>
            {
                var writer = new CollectionWriter(store, transaction);
                var current = await store.DefinitionToWriteAsync(cancellation).ConfigureAwait(false)
                    ?? throw Missing($"The collection {Quoted(store.Name)} no longer exists.");
                await write(writer, current, transaction).ConfigureAwait(false);
            },
            cancellation);

    private static string NameOfValue(DataCall call, CollectionStore store) =>
        $"the value {Quoted(call[QueryNames.Id]!)} of {Quoted(store.Name)}";

    /// <summary>Editors put a byte order mark before a text, and some save it as UTF-16. Serializers read neither.
    /// </summary>
    private static byte[] AsUtf8(ReadOnlyMemory<byte> text)
    {
        try
        {
            return Encoding.UTF8.GetBytes(StrictText.Decode(text.ToArray()));
        }
        catch (DecoderFallbackException invalid)
        {
            throw new ArgumentException($"The collection's values are JSON, but in the new one, {invalid.Message}.");
        }
    }

    /// <returns>The revision is 0 if the value is absent.</returns>
    private static async Task<(StoredValue? Value, long Revision)> ReadAsync(
        DataCall call, CollectionStore store, Key id)
    {
        var found = await call.Store.GetAsync(store.Keys.Value(id.Span)).ConfigureAwait(false);
        CheckRevision(call, found);
        return (StoredValue.Decode(found?.Value), found?.Revision.Value ?? 0);
    }

    private static void CheckRevision(DataCall call, Found? found)
    {
        if (call.NumberOf(QueryNames.Revision) is { } expected && (found?.Revision.Value ?? 0) != expected)
        {
            throw Refused(expected == 0
                ? "A value with this ID exists, or has been added meanwhile. Open it to change it."
                : $"The value has {(found is null ? "been deleted" : "changed")} since revision {expected}. Read it "
                    + "again. In the console, cancel and open the editor again, which keeps your edit.");
        }
    }

    private static Task WriteAsync(
        DataCall call, CollectionStore store, Key id, Func<CollectionWriter, StoredCollection, Task> write) =>
        TransactAsync(
            store,
            async (writer, current, transaction) =>
            {
                CheckRevision(call, await transaction.ReadAsync(store.Keys.Value(id.Span)).ConfigureAwait(false));
                await write(writer, current).ConfigureAwait(false);
            },
            call.Cancellation);
}
