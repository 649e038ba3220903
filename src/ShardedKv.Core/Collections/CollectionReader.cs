using System.Runtime.CompilerServices;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Typed;

namespace ShardedKv.Core.Collections;

/// <summary>Reads the rows of a collection. <see cref="IndexLookup{T}"/> runs queries on them.</summary>
/// <param name="transaction">Its writes count as if they were committed. Null outside of transactions.</param>
internal sealed class CollectionReader<T>(KvCollection<T> collection, IKvStore store, KvTransaction? transaction = null)
{
    private readonly KvStore _whole = KvStore.Of(store).WithoutPrefix();

    public CollectionKeys Keys { get; } = collection.KeysIn(KvStore.Of(store));

    /// <summary>The rows of all values, in the order of their IDs.</summary>
    public Scan AllValues => new(KeyRange.Prefix(Keys.Value([])));

    public async Task<StoredCollection?> DefinitionAsync(CancellationToken cancellation) => StoredCollection.Decode(
        (await _whole.ReadAsync(Keys.Definition(0), cancellation).ConfigureAwait(false))?.Value);

    public async Task<T?> GetAsync(Key id, CancellationToken cancellation) =>
        Keys.Value(id.Span) is var key
        && Seen(key, await _whole.ReadAsync(key, cancellation).ConfigureAwait(false)) is { } found
            ? ValueOf(id, StoredValue.Decode(found.Value)!)
            : default;

    public T ValueOf(Key id, StoredValue stored) => _whole.Options.Serializer.Decode<T>(id, stored.Payload);

    public KvEntry<T> EntryOf(ValueOfId row) =>
        new(TextKeys.TextOf(row.Id), ValueOf(row.Id, row.Stored), row.Revision, null);

    /// <param name="scan"><see cref="AllValues"/>, or a part of it.</param>
    public IAsyncEnumerable<ValueOfId> ValuesAsync(Scan scan, CancellationToken cancellation)
    {
        var start = new KeyPrefix(Keys.Value([]));
        return from row in RowsAsync(scan, cancellation)
               let found = Seen(row.Key, new Found(row.Value, row.Revision))
               where found is not null
               select new ValueOfId(start.Remove(row.Key), StoredValue.Decode(found.Value)!, found.Revision);
    }

    public IAsyncEnumerable<KvEntry<T>> ListAsync(CancellationToken cancellation) =>
        ValuesAsync(AllValues, cancellation).Select(EntryOf);

    public async Task<KvPage<T>> ListPageAsync(int size, string? after, CancellationToken cancellation)
    {
        var cursor = new PageCursor(collection.Name, Index: null);
        var scan = AllValues with { Limit = Math.Min(size + 1, Scan.LimitMax) };
        if (cursor.PlaceIn(after) is { } last)
        {
            scan = scan with { Range = scan.Range with { From = Keys.Value([.. last, 0]) } };
        }

        var rows = await ValuesAsync(scan, cancellation).Take(size + 1).ToListAsync(cancellation).ConfigureAwait(false);
        var next = rows.Count > size ? cursor.TextOf(rows[^2].Id.Span) : null;
        return new([.. rows.Take(size).Select(EntryOf)], next);
    }

    public Task<long> CountValuesAsync(CancellationToken cancellation) => CountAsync(AllValues.Range, cancellation);

    /// <summary>The store counts the rows, unless the transaction has written one of them.</summary>
    public async Task<long> CountAsync(KeyRange range, CancellationToken cancellation) =>
        transaction?.WritesIn(range) is [_, ..]
            ? await RowsAsync(new Scan(range) { Content = ScanContent.Keys }, cancellation)
                .LongCountAsync(cancellation).ConfigureAwait(false)
            : ((Scanned)await _whole.SendAsync(new Scan(range) { Content = ScanContent.Count }, cancellation)
                .ConfigureAwait(false)).Count;

    /// <summary>Reads keys with one request, and yields what the store has for each.</summary>
    public async IAsyncEnumerable<Found?> GetManyAsync(
        IEnumerable<Key> keys, [EnumeratorCancellation] CancellationToken cancellation)
    {
        var get = new GetMany([.. keys]) { NeedsNoSnapshot = true };
        var answer = await _whole.AskAsync(get, null, cancellation).ConfigureAwait(false);
        var replies = (answer as ManyAnswered)?.Replies ?? Enumerable.Repeat(answer, get.Keys.Length);
        foreach (var (key, reply) in get.Keys.Zip(replies))
        {
            // A value that did not fit into the reply, or has failed otherwise, is read by itself.
            yield return reply.IsResult
                ? reply as Found
                : await _whole.ReadAsync(key, cancellation).ConfigureAwait(false);
        }
    }

    /// <summary>What a key holds for the transaction, given what the store has.</summary>
    public Found? Seen(Key key, Found? stored) => transaction is null ? stored : transaction.Overlay(key, stored);

    /// <summary>Lists the stored rows together with those that the transaction had written when the listing began. So
    /// a loop that changes what it finds does not find its own changes.</summary>
    public async IAsyncEnumerable<ScannedRow> RowsAsync(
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
}

/// <summary>A row of a collection's values.</summary>
internal readonly record struct ValueOfId(Key Id, StoredValue Stored, Revision Revision);
