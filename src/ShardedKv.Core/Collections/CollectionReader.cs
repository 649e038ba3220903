using System.Runtime.CompilerServices;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Typed;

namespace ShardedKv.Core.Collections;

/// <summary>Reads a collection outside of transactions.</summary>
internal sealed class CollectionReader<T>(KvCollection<T> collection, IKvStore store)
{
    private const int RowsAtOnce = 100;

    private readonly KvStore _whole = KvStore.Of(store).WithoutPrefix();

    public CollectionKeys Keys { get; } = collection.KeysIn(KvStore.Of(store));

    public async Task<StoredCollection?> DefinitionAsync(CancellationToken cancellation) => StoredCollection.Decode(
        (await _whole.ReadAsync(Keys.Definition(0), cancellation).ConfigureAwait(false))?.Value);

    public async Task<T?> GetAsync(Key id, CancellationToken cancellation) =>
        await _whole.ReadAsync(Keys.Value(id.Span), cancellation).ConfigureAwait(false) is { } found
            ? ValueOf(id, StoredValue.Decode(found.Value)!)
            : default;

    public T ValueOf(Key id, StoredValue stored) => _whole.Options.Serializer.Decode<T>(id, stored.Payload);

    public IAsyncEnumerable<(Key Id, StoredValue Stored, Revision Revision)> RowsAsync(CancellationToken cancellation)
    {
        var start = Keys.Value([]);
        return _whole.RowsAsync(new Scan(KeyRange.Prefix(start)), cancellation)
            .Select(row => (new KeyPrefix(start).Remove(row.Key), StoredValue.Decode(row.Value)!, row.Revision));
    }

    public IAsyncEnumerable<KvEntry<T>> ListAsync(CancellationToken cancellation) => RowsAsync(cancellation)
        .Select(row => new KvEntry<T>(TextKeys.TextOf(row.Id), ValueOf(row.Id, row.Stored), row.Revision, null));

    public async IAsyncEnumerable<KvEntry<T>> FindAsync(
        KvQuery<T> query, [EnumeratorCancellation] CancellationToken cancellation)
    {
        var name = query.Index.Name;
        if (await DefinitionAsync(cancellation).ConfigureAwait(false) is not { } definition)
        {
            yield break;
        }

        var stored = definition.Find(name) is { IsComplete: true } complete ? complete : throw Incomplete(name);
        var index = collection.Own(stored);
        var scan = new Scan(query.RangeIn(Keys, stored)) { Descending = query.IsDescending, Limit = RowsAtOnce };
        await foreach (var (entry, id, found) in PointedAsync(scan, cancellation).ConfigureAwait(false))
        {
            // The value may have changed since its entry was listed.
            if (StoredValue.Decode(found?.Value) is { } row && row.Entries.Contains(entry))
            {
                var value = ValueOf(id, row);
                yield return index.EntryOf(stored, id, value) == entry
                    ? new KvEntry<T>(TextKeys.TextOf(id), value, found!.Revision, null)
                    : throw new KvIndexException(
                        name,
                        $"The index '{name}' of '{collection.Name}' computes another field for "
                        + $"'{TextKeys.Excerpt(id)}' than it has stored. Add a changed index under a new name.");
            }
        }

        // If the index was dropped meanwhile, the result may lack values.
        if ((await DefinitionAsync(cancellation).ConfigureAwait(false))?.Find(name) != stored)
        {
            throw Incomplete(name);
        }
    }

    private async IAsyncEnumerable<(Key Entry, Key Id, Found? Value)> PointedAsync(
        Scan scan, [EnumeratorCancellation] CancellationToken cancellation)
    {
        var start = new KeyPrefix(Keys.Entry([]));
        await foreach (var rows in _whole.RowsAsync(scan, cancellation).Chunk(RowsAtOnce).ConfigureAwait(false))
        {
            var get = new GetMany([.. rows.Select(row => Keys.Value(row.Value.Span))]) { NeedsNoSnapshot = true };
            var answer = await _whole.AskAsync(get, null, cancellation).ConfigureAwait(false);
            var replies = (answer as ManyAnswered)?.Replies ?? Enumerable.Repeat(answer, rows.Length);
            foreach (var (row, key, reply) in rows.Zip(get.Keys, replies))
            {
                // A value that did not fit into the reply, or has failed otherwise, is read by itself.
                var found = reply.IsResult
                    ? reply as Found
                    : await _whole.ReadAsync(key, cancellation).ConfigureAwait(false);
                yield return (start.Remove(row.Key), Key.Of(row.Value), found);
            }
        }
    }

    private KvIndexException Incomplete(string index) => new(
        index,
        $"The index '{index}' of '{collection.Name}' is not complete. WithCollection builds it in the background, and "
        + "BuildIndexesAsync builds it and waits. Neither adds an optional index.");
}
