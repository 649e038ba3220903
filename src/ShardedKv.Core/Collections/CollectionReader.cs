using System.Runtime.CompilerServices;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Typed;

namespace ShardedKv.Core.Collections;

/// <summary>Reads a collection.</summary>
/// <param name="transaction">Its writes count as if they were committed. Null outside of transactions.</param>
internal sealed class CollectionReader<T>(KvCollection<T> collection, IKvStore store, KvTransaction? transaction = null)
{
    private const int RowsAtOnce = 100;

    private readonly KvStore _whole = KvStore.Of(store).WithoutPrefix();

    public CollectionKeys Keys { get; } = collection.KeysIn(KvStore.Of(store));

    public async Task<StoredCollection?> DefinitionAsync(CancellationToken cancellation) => StoredCollection.Decode(
        transaction?.WritesIn(KeyRange.Only(Keys.Definition(0))) is [var written]
            ? written.Value
            : (await _whole.ReadAsync(Keys.Definition(0), cancellation).ConfigureAwait(false))?.Value);

    public async Task<T?> GetAsync(Key id, CancellationToken cancellation) =>
        Keys.Value(id.Span) is var key
        && Seen(key, await _whole.ReadAsync(key, cancellation).ConfigureAwait(false)) is { } found
            ? ValueOf(id, StoredValue.Decode(found.Value)!)
            : default;

    public T ValueOf(Key id, StoredValue stored) => _whole.Options.Serializer.Decode<T>(id, stored.Payload);

    public IAsyncEnumerable<(Key Id, StoredValue Stored, Revision Revision)> RowsAsync(CancellationToken cancellation)
    {
        var start = Keys.Value([]);
        return from row in MergedAsync(new Scan(KeyRange.Prefix(start)), cancellation)
               let found = Seen(row.Key, new Found(row.Value, row.Revision))
               where found is not null
               select (new KeyPrefix(start).Remove(row.Key), StoredValue.Decode(found.Value)!, found.Revision);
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
        await foreach (var rows in MergedAsync(scan, cancellation).Chunk(RowsAtOnce).ConfigureAwait(false))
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
                yield return (start.Remove(row.Key), Key.Of(row.Value), Seen(key, found));
            }
        }
    }

    private Found? Seen(Key key, Found? stored) => transaction is null ? stored : transaction.Overlay(key, stored);

    /// <summary>Lists the stored rows together with those that the transaction had written when the listing began. So
    /// a loop that changes what it finds does not find its own changes.</summary>
    private async IAsyncEnumerable<ScannedRow> MergedAsync(
        Scan scan, [EnumeratorCancellation] CancellationToken cancellation)
    {
        var written = transaction?.WritesIn(scan.Range) ?? [];
        var replaced = written.Select(write => write.Key).ToHashSet();
        var puts = written.Where(write => write.Value is not null)
            .Select(write => new ScannedRow(write.Key, default, write.Value!.Value));
        var waiting = new Queue<ScannedRow>(scan.Descending ? puts.Reverse() : puts);
        await foreach (var row in _whole.RowsAsync(scan, cancellation).ConfigureAwait(false))
        {
            while (waiting.TryPeek(out var put) && (scan.Descending ? put.Key > row.Key : put.Key < row.Key))
            {
                yield return waiting.Dequeue();
            }

            if (!replaced.Contains(row.Key))
            {
                yield return row;
            }
        }

        foreach (var put in waiting)
        {
            yield return put;
        }
    }

    private KvIndexException Incomplete(string index) => new(
        index,
        $"The index '{index}' of '{collection.Name}' is not complete. WithCollection builds it in the background, and "
        + "BuildIndexesAsync builds it and waits. Neither adds an optional index.");
}
