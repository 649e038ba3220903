using System.Collections.Concurrent;
using System.Text;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Typed;

namespace ShardedKv.Core.Collections;

/// <summary>Makes a collection's indexes agree with its values again, after its shards have come back from different
/// instants. It can run while the collection serves, and needs none of the application's classes.</summary>
/// <remarks>Local entries are in the shard of their value, so they cannot disagree with it. What can is everything in
/// other shards: the copies of the definition, the fences, and the global entries.</remarks>
internal sealed class CollectionMending(CollectionStore store)
{
    private const int RowsAtOnce = 200;
    private const int DuplicatesNamedMax = 10;
    private const string UncheckedText = "Lookups may miss values until the store has migrated the collection.";

    private static readonly byte[] Space = CollectionKeys.Space(".m"u8);

    private readonly ConcurrentQueue<string> _namedPairs = [];
    private readonly ConcurrentDictionary<string, bool> _indexesWithDuplicates = [];
    private long _duplicates;
    private long _mended;

    /// <summary>While this key exists, a node is to mend all collections. It is also the name of that node's lock.
    /// </summary>
    public static Key Wanted { get; } = Key.Of((byte[])[.. Space, (byte)'w']);

    /// <summary>What a restore sends when it has mixed instants.</summary>
    public static Transaction Request => new([], [new Put(Wanted, default)], []);

    /// <summary>This key exists once the collections have been mended after that recovery.</summary>
    public static Key DoneAfter(Guid cluster, long recovery) =>
        Key.Of((byte[])[.. Space, .. Encoding.ASCII.GetBytes($"r{cluster:n}{recovery}")]);

    /// <param name="isRepeated">It has run before, and only has to see whether a duplicate is still there.</param>
    /// <returns>The number of entries that were added or removed.</returns>
    public async Task<long> RunAsync(bool isRepeated, CancellationToken cancellation)
    {
        await store.Whole.TransactAsync(KeepNewestDefinitionAsync, cancellation).ConfigureAwait(false);
        if (await store.RaiseFencesAsync(cancellation).ConfigureAwait(false) is not { IsDropped: false } definition)
        {
            return 0;
        }

        var (changes, notes) = (new CollectionChanges(store), new CollectionNotes(store));
        if (definition.Layout == CollectionLayout.Local)
        {
            await changes.AddLocalEntriesAsync(mayLackFields: true, cancellation).ConfigureAwait(false);
        }
        else if (!isRepeated && !definition.Indexes.IsEmpty)
        {
            await notes.WriteAsync(new(NoteKind.Unchecked, "", UncheckedText), cancellation).ConfigureAwait(false);
        }

        await changes.RemoveUnusedEntriesAsync(cancellation).ConfigureAwait(false);
        if (definition.Indexes.Any(definition.IsGlobal))
        {
            await RemoveOrphansAsync(cancellation).ConfigureAwait(false);
            await AddMissingAsync(definition, cancellation).ConfigureAwait(false);
        }

        if (_duplicates == 0 && definition.Indexes.Any(index => index.IsUnique))
        {
            // A duplicate that went during that pass may have taken the entry of a value that was visited already.
            await AddMissingAsync(definition, cancellation).ConfigureAwait(false);
        }

        await (_duplicates == 0
            ? notes.RemoveAsync(NoteKind.Duplicate, null, cancellation)
            : notes.WriteAsync(DuplicatesNote(), cancellation)).ConfigureAwait(false);
        return _mended;
    }

    private static bool Names(ReadOnlyMemory<byte>? value, Key entry) =>
        StoredValue.Decode(value)?.Entries.Contains(entry) == true;

    private CollectionNote DuplicatesNote() => new(
        NoteKind.Duplicate,
        _indexesWithDuplicates.Keys.ToList() is [var only] ? only : "",
        "After a recovery or a restore, values share a unique field. Change or delete one of each pair "
        + $"({_duplicates} in all): {string.Join("; ", _namedPairs.Order(StringComparer.Ordinal))}.");

    /// <summary>Global indexes have no version, so among equals the copy that most shards have counts.</summary>
    private async Task KeepNewestDefinitionAsync(KvTransaction transaction)
    {
        var keys = Enumerable.Range(0, CollectionKeys.DefinitionCopies).Select(store.Keys.Definition);
        var copies = await Task.WhenAll(keys.Select(transaction.GetAsync)).ConfigureAwait(false);
        var kinds = copies.GroupBy(copy => copy is { } bytes ? Key.Of(bytes) : default(Key?)).ToList();
        if (kinds.Count > 1)
        {
            var newest = kinds.Where(kind => kind.Key is not null)
                .Select(kind => (Definition: StoredCollection.Decode(kind.First())!, Copies: kind.Count()))
                .MaxBy(kind => (kind.Definition.Version, kind.Definition.NextNumber, kind.Copies));
            store.WriteDefinition(transaction, newest.Definition);
        }
    }

    /// <summary>Deletes the entries that their values do not name.</summary>
    private async Task RemoveOrphansAsync(CancellationToken cancellation)
    {
        var start = new KeyPrefix(store.Keys.Entry([]));
        var entries = store.Whole.RowsAsync(new Scan(KeyRange.Prefix(start.Bytes)), cancellation);
        await foreach (var some in entries.Chunk(RowsAtOnce).ConfigureAwait(false))
        {
            var values = store.GetManyAsync(some.Select(row => store.Keys.Value(row.Value.Span)), cancellation);
            var orphans = await values.Zip(some.ToAsyncEnumerable())
                .Where(pair => !Names(pair.First?.Value, start.Remove(pair.Second.Key)))
                .Select(pair => start.Remove(pair.Second.Key)).ToListAsync(cancellation).ConfigureAwait(false);
            await Task.WhenAll(orphans.Select(entry => MendAsync(entry, null, null, cancellation)))
                .ConfigureAwait(false);
        }
    }

    /// <summary>Writes the entries that values name and the store lacks.</summary>
    private async Task AddMissingAsync(StoredCollection definition, CancellationToken cancellation)
    {
        var indexes = definition.Indexes.Where(definition.IsGlobal).ToDictionary(index => index.Number);
        var named = store.ValuesAsync(new Scan(store.Keys.Values), cancellation).SelectMany(
            row => row.Stored.Entries.Where(entry => indexes.ContainsKey(StoredValue.NumberOf(entry)))
                .Select(entry => (Entry: Key.Of(entry.Span.ToArray()), Id: Key.Of(row.Id.Span.ToArray()))));
        await foreach (var some in named.Chunk(RowsAtOnce).ConfigureAwait(false))
        {
            var stored = store.GetManyAsync(some.Select(one => store.Keys.Entry(one.Entry.Span)), cancellation);
            var missing = await stored.Zip(some.ToAsyncEnumerable())
                .Where(pair => pair.First is null || Key.Of(pair.First.Value) != pair.Second.Id)
                .Select(pair => pair.Second).ToListAsync(cancellation).ConfigureAwait(false);
            await Task.WhenAll(missing.Select(
                one => MendAsync(one.Entry, one.Id, indexes[StoredValue.NumberOf(one.Entry)], cancellation)))
                .ConfigureAwait(false);
        }
    }

    /// <summary>Decides in a transaction, because what looked wrong may only have been changed between two reads.
    /// </summary>
    /// <param name="id">A value that has named the entry; null if none is known.</param>
    private async Task MendAsync(Key entry, Key? id, StoredIndex? index, CancellationToken cancellation)
    {
        var key = store.Keys.Entry(entry.Span);
        var (isChanged, rival) = await store.Whole.TransactAsync(AttemptAsync, cancellation).ConfigureAwait(false);
        Interlocked.Add(ref _mended, isChanged ? 1 : 0);
        if (rival is { } other)
        {
            _indexesWithDuplicates[index!.Name] = true;
            if (Interlocked.Increment(ref _duplicates) <= DuplicatesNamedMax)
            {
                _namedPairs.Enqueue(
                    $"'{TextKeys.Excerpt(other)}' and '{TextKeys.Excerpt(id!.Value)}' in '{index.Name}'");
            }
        }

        async Task<(bool IsChanged, Key? Rival)> AttemptAsync(KvTransaction transaction)
        {
            var owner =
                await transaction.GetAsync(key).ConfigureAwait(false) is { } bytes ? Key.Of(bytes) : default(Key?);
            var isWanted = await IsNamedByAsync(id).ConfigureAwait(false);
            if (await IsNamedByAsync(owner).ConfigureAwait(false))
            {
                return (false, isWanted && owner != id ? owner : null);
            }

            transaction.Write(key, isWanted ? id!.Value.Span.ToArray() : null);
            return (isWanted || owner is not null, null);

            async Task<bool> IsNamedByAsync(Key? value) => value is { } there
                && Names(await transaction.GetAsync(store.Keys.Value(there.Span)).ConfigureAwait(false), entry);
        }
    }
}
