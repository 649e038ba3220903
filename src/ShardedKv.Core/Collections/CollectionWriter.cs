using ShardedKv.Core.Keys;
using ShardedKv.Core.Typed;

namespace ShardedKv.Core.Collections;

/// <summary>Changes values and their global index entries in one transaction.</summary>
internal sealed class CollectionWriter(CollectionStore store, KvTransaction transaction)
{
    private const int RivalsAtOnce = 10;

    private readonly CollectionKeys _keys = store.Keys;

    /// <summary>Builds a value, and checks its limits.</summary>
    /// <exception cref="KvException">It has too many entries or bytes.</exception>
    public static (StoredValue Value, byte[] Bytes) Checked(
        CollectionStore store, StoredCollection definition, Key id, ReadOnlyMemory<byte> payload,
        IReadOnlyList<IndexFields> known)
    {
        if (known.Sum(one => one.Fields.Count) is > StoredValue.EntriesMax and var entries)
        {
            var (index, fields, _) = known.MaxBy(one => one.Fields.Count);
            throw new KvIndexException(
                index.Name,
                $"The value '{TextKeys.Excerpt(id)}' of '{store.Name}' needs {entries} index entries, "
                + $"{fields.Count} of them in '{index.Name}', but a value can have {StoredValue.EntriesMax}.");
        }

        // A replica would leave out an entry whose key is too long for a lookup.
        var value = definition.ValueOf(id, payload, known);
        var key = store.Keys.Value(id.Span);
        foreach (var entry in value.LocalEntries.Where(entry => !LookupRange.CanName(key.Span, entry)))
        {
            throw new KvValueException(
                $"The name '{TextKeys.Excerpt(store.Keys.Name)}', the ID '{TextKeys.Excerpt(id)}' and a field of "
                + $"{entry.Span.Length} bytes are together too long for a key. Use a shorter prefix.");
        }

        return value.Encode() is var bytes && bytes.Length <= StoreLimits.ValueBytesCeiling
            ? (value, bytes)
            : throw new KvValueException(
                $"The value '{TextKeys.Excerpt(id)}' of '{store.Name}' has {bytes.Length} bytes with its index "
                + $"entries, but a collection allows {StoreLimits.ValueBytesCeiling}.");
    }

    public async Task<StoredValue?> ReadAsync(Key id) =>
        StoredValue.Decode(await transaction.GetAsync(_keys.Value(id.Span)).ConfigureAwait(false));

    /// <summary>The transaction must have read the value.</summary>
    /// <exception cref="KvIndexException">A unique field is taken.</exception>
    public async Task PutAsync(
        StoredCollection definition, Key id, ReadOnlyMemory<byte> payload, IReadOnlyList<IndexFields> known)
    {
        var (value, bytes) = Checked(store, definition, id, payload, known);
        var unique = (from one in known
                      where one.Index.IsUnique
                      from field in one.Fields
                      select (one.Index, Entry: one.Index.GlobalEntryOf(field.Span, id.Span))).ToList();
        if (unique.Count > 0 && definition.Layout == CollectionLayout.Local)
        {
            var kept = (await ReadAsync(id).ConfigureAwait(false))?.Entries ?? [];
            if (unique.FindAll(one => !kept.Contains(one.Entry)) is { Count: > 0 } wanted)
            {
                wanted.ForEach(one => transaction.GuessAbsent(_keys.Entry(one.Entry.Span)));
                Task reading = Task.WhenAll(wanted.Select(one => transaction.GetAsync(_keys.Entry(one.Entry.Span))));
                await Task.WhenAll(reading, CheckValuesAsync(id, wanted)).ConfigureAwait(false);
            }
        }

        while (true)
        {
            // A field that the value keeps needs no check, and so no other shard.
            List<Key> unread;
            lock (transaction.Gate)
            {
                var before = Recall(id);
                var taken = unique.FindAll(one => before?.Entries.Contains(one.Entry) != true);
                unread = [.. taken.Select(one => _keys.Entry(one.Entry.Span)).Where(key => !transaction.Knows(key))];
                if (unread.Count == 0)
                {
                    taken.ForEach(one => CheckFree(one.Index, one.Entry, id));
                    var held = before is null ? [] : ReservationsBeyond(known, definition, before);
                    value = held.Count == 0 ? value : value with { Entries = [.. value.Entries, .. held] };
                    Replace(id, before, value, held.Count == 0 ? bytes : value.Encode());
                    transaction.Uses(store.Keys.Name, later => store.RefreshAsync(definition.Version, later));
                    return;
                }
            }

            await Task.WhenAll(unread.Select(transaction.GetAsync)).ConfigureAwait(false);
        }
    }

    public async Task<bool> DeleteAsync(Key id)
    {
        await ReadAsync(id).ConfigureAwait(false);
        lock (transaction.Gate)
        {
            var before = Recall(id);
            Replace(id, before, null, null);
            return before is not null;
        }
    }

    /// <summary>A tool cannot compute a unique field. The value keeps its old one reserved until a program has done so,
    /// because most changes leave that field as it is.</summary>
    private static List<Key> ReservationsBeyond(
        IReadOnlyList<IndexFields> known, StoredCollection definition, StoredValue before) =>
        known.Count == definition.Indexes.Length ? [] :
        [
            .. from index in definition.Indexes
               where index.IsUnique && !known.Any(one => one.Index.Number == index.Number)
               from entry in before.Entries
               where StoredValue.NumberOf(entry) == index.Number
               select entry,
        ];

    private StoredValue? Recall(Key id) => StoredValue.Decode(transaction.Recall(_keys.Value(id.Span)));

    private void CheckFree(StoredIndex index, Key entry, Key id)
    {
        if (transaction.Recall(_keys.Entry(entry.Span)) is { } bytes && Key.Of(bytes) is var owner && owner != id)
        {
            throw Taken(index, id, owner);
        }
    }

    /// <summary>Two values that a recovery has left with the same field share one global entry, and it goes with the
    /// first of them that changes. So while a duplicate is noted, a put also looks for the values themselves.</summary>
    private async Task CheckValuesAsync(Key id, List<(StoredIndex Index, Key Entry)> wanted)
    {
        var (current, cancellation) = (store.Current, transaction.Cancellation);
        var notes = new CollectionNotes(current);
        if (!await transaction.CheckOnceAsync(_keys.Name, () => notes.HasDuplicateAsync(cancellation))
                .ConfigureAwait(false)
            || await current.ReadDefinitionAsync(cancellation).ConfigureAwait(false) is not { } definition)
        {
            return;
        }

        foreach (var (index, entry) in wanted.Where(one => definition.Find(one.Index.Name)?.Number == one.Index.Number))
        {
            var field = entry.Span[sizeof(int)..].ToArray();
            var pages = IndexPages.Of(current, definition, index, field, FieldEncoding.Behind(field));
            Key? after = null;
            do
            {
                var page = await pages.ReadAsync(after, RivalsAtOnce, offset: 0, hasRepeats: true, cancellation)
                    .ConfigureAwait(false);
                foreach (var rival in page?.Entries.Where(one => one.Id != id) ?? [])
                {
                    // This transaction may have changed that value already.
                    if ((await ReadAsync(rival.Id).ConfigureAwait(false))?.Entries.Contains(entry) == true)
                    {
                        throw Taken(index, id, rival.Id);
                    }
                }

                after = page?.Next;
            }
            while (after is not null);
        }
    }

    private KvIndexException Taken(StoredIndex index, Key id, Key owner) => new(
        index.Name,
        $"The index '{index.Name}' of '{store.Name}' is unique, but '{TextKeys.Excerpt(id)}' has the same "
        + $"field as '{TextKeys.Excerpt(owner)}'.")
    { ConflictingId = TextKeys.TextOf(owner) };

    private void Replace(Key id, StoredValue? before, StoredValue? next, byte[]? bytes)
    {
        transaction.Write(_keys.Value(id.Span), bytes);
        var (old, wanted) = (before?.Entries ?? [], next?.Entries ?? []);
        foreach (var entry in old.Except(wanted).Concat(wanted.Except(old)))
        {
            transaction.Write(_keys.Entry(entry.Span), wanted.Contains(entry) ? id.Span.ToArray() : null);
        }
    }
}
