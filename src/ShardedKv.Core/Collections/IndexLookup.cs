using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Typed;

namespace ShardedKv.Core.Collections;

/// <summary>Runs a query: it lists the entries of an index, and reads the values to which they point.</summary>
/// <remarks>An index that is dropped loses its entries. So listed entries count only if the definition still has the
/// index afterwards.</remarks>
internal sealed class IndexLookup<T>(KvCollection<T> collection, CollectionReader<T> reader, KvQuery<T> query)
{
    private const int RowsAtOnce = 100;

    private readonly string _name = query.Index.Name;
    private readonly CollectionKeys _keys = reader.Keys;
    private readonly KeyPrefix _entries = new(reader.Keys.Entry([]));

    /// <summary>How many of its results a lookup remembers, at about 40 bytes each.</summary>
    public int RememberedMax { get; init; } = 1_000_000;

    private Index First => query.IsDescending ? ^1 : 0;

    /// <summary>A caller that changes what it finds can move a value ahead in the index, and would find it there again,
    /// perhaps for ever. So the lookup remembers its results. When it cannot remember more, it no longer goes beyond
    /// the entry that is then the last.</summary>
    public async IAsyncEnumerable<KvEntry<T>> FindAsync([EnumeratorCancellation] CancellationToken cancellation)
    {
        if (await OpenAsync(cancellation).ConfigureAwait(false) is not { } stored)
        {
            yield break;
        }

        var (returned, last) = (new HashSet<UInt128>(), default(Key?));
        var matches = MatchesAsync(stored, null, RowsAtOnce, cancellation);
        await foreach (var (key, row, isFirst) in matches.ConfigureAwait(false))
        {
            if (query.IsDescending ? key < last : key > last)
            {
                yield break;
            }

            if (!query.HasOneField)
            {
                var fingerprint = BinaryPrimitives.ReadUInt128LittleEndian(SHA256.HashData(row.Id.Span));
                if (last is null ? !returned.Add(fingerprint) : !isFirst || returned.Contains(fingerprint))
                {
                    continue;
                }

                if (last is null && returned.Count == RememberedMax)
                {
                    last = await LastEntryAsync(stored, cancellation).ConfigureAwait(false) ?? key;
                }
            }

            yield return Checked(stored, key, row);
        }
    }

    public async Task<KvPage<T>> PageAsync(int size, string? after, CancellationToken cancellation)
    {
        var cursor = new PageCursor(collection.Name, _name);
        var place = cursor.PlaceIn(after);
        if (await OpenAsync(cancellation).ConfigureAwait(false) is not { } stored)
        {
            return new([], null);
        }

        // Only a value's first entry counts, so that no later page has it again. One more result than the page has
        // tells whether there is a next page.
        var index = new KeyPrefix(_keys.Entry(FieldEncoding.OfIndexNumber(stored.Number)));
        var start = place is null ? default(Key?) : index.Add(Key.Of(place));
        var matches = await MatchesAsync(stored, start, Math.Min(size + 1, RowsAtOnce), cancellation)
            .Where(match => match.IsFirst).DistinctBy(match => match.Row.Id).Take(size + 1)
            .ToListAsync(cancellation).ConfigureAwait(false);
        return new(
            [.. matches.Take(size).Select(match => Checked(stored, match.Key, match.Row))],
            matches.Count > size ? cursor.TextOf(index.Remove(matches[^2].Key).Span) : null);
    }

    public async Task<long> CountAsync(CancellationToken cancellation)
    {
        if (await OpenAsync(cancellation).ConfigureAwait(false) is not { } stored)
        {
            return 0;
        }

        // Only the values tell which of the entries belong together.
        if (collection.Own(stored).HasSeveral && !query.HasOneField)
        {
            return await MatchesAsync(stored, null, RowsAtOnce, cancellation)
                .LongCountAsync(match => match.IsFirst, cancellation).ConfigureAwait(false);
        }

        var count = await reader.CountAsync(query.RangeIn(_keys, stored), cancellation).ConfigureAwait(false);
        CheckStillThere(stored, await reader.DefinitionAsync(cancellation).ConfigureAwait(false));
        return count;
    }

    /// <returns>Null if nothing was ever put into the collection.</returns>
    private async Task<StoredIndex?> OpenAsync(CancellationToken cancellation)
    {
        if (await reader.DefinitionAsync(cancellation).ConfigureAwait(false) is not { } definition)
        {
            return null;
        }

        var stored = definition.Find(_name) is { IsComplete: true } complete ? complete : throw Incomplete();

        // This throws if the program defines the index differently.
        collection.Own(stored);
        return stored;
    }

    private async IAsyncEnumerable<Match> MatchesAsync(
        StoredIndex stored, Key? after, int rowsAtOnce, [EnumeratorCancellation] CancellationToken cancellation)
    {
        var range = query.RangeIn(_keys, stored);
        var rest = range.Intersect(after is not { } key ? KeyRange.All
            : query.IsDescending ? new(null, key)
            : new(KeyRange.Only(key).To, null));
        var scan = new Scan(rest) { Descending = query.IsDescending, Limit = rowsAtOnce };
        var hasCheckedEnd = false;
        await foreach (var entries in reader.RowsAsync(scan, cancellation).Chunk(rowsAtOnce).ConfigureAwait(false))
        {
            var keys = entries.Select(entry => _keys.Value(entry.Value.Span)).Prepend(_keys.Definition(0));
            await foreach (var (place, found) in reader.GetManyAsync(keys, cancellation).Index().ConfigureAwait(false))
            {
                if (place == 0)
                {
                    CheckStillThere(stored, StoredCollection.Decode(found?.Value));
                }
                else if (MatchOf(entries[place - 1], found, range) is { } match)
                {
                    yield return match;
                }
            }

            hasCheckedEnd = entries.Length < rowsAtOnce;
        }

        if (!hasCheckedEnd)
        {
            CheckStillThere(stored, await reader.DefinitionAsync(cancellation).ConfigureAwait(false));
        }
    }

    /// <returns>Null if the value has changed since its entry was listed.</returns>
    private Match? MatchOf(ScannedRow entry, Found? stored, KeyRange range)
    {
        if (reader.Seen(_keys.Value(entry.Value.Span), stored) is not { } found)
        {
            return null;
        }

        var value = StoredValue.Decode(found.Value)!;
        Key[] inRange = [.. value.Entries.Select(own => _entries.Add(own)).Where(range.Contains).Order()];
        return inRange.Contains(entry.Key)
            ? new(entry.Key, new(Key.Of(entry.Value), value, found.Revision), entry.Key == inRange[First])
            : null;
    }

    private ValueTask<Key?> LastEntryAsync(StoredIndex stored, CancellationToken cancellation) => reader
        .RowsAsync(new Scan(query.RangeIn(_keys, stored)) { Descending = !query.IsDescending, Limit = 1 }, cancellation)
        .Select(Key? (row) => row.Key).FirstOrDefaultAsync(cancellation);

    private KvEntry<T> Checked(StoredIndex stored, Key key, ValueOfId row)
    {
        var result = reader.EntryOf(row);
        return collection.Own(stored).EntriesOf(stored, row.Id, result.Value).Contains(_entries.Remove(key))
            ? result
            : throw new KvIndexException(_name, collection.ChangedFunction(_name, row.Id));
    }

    private void CheckStillThere(StoredIndex stored, StoredCollection? definition)
    {
        if (definition?.Find(_name) != stored)
        {
            throw Incomplete();
        }
    }

    private KvIndexException Incomplete() => new(
        _name,
        $"The index '{_name}' of '{collection.Name}' is not complete. WithCollection builds it in the background, and "
        + "BuildIndexesAsync builds it and waits. Neither adds an optional index.");

    /// <summary>An entry with its value.</summary>
    /// <param name="IsFirst">Whether the value has no earlier entry in the query's range and order.</param>
    private readonly record struct Match(Key Key, ValueOfId Row, bool IsFirst);
}
