using System.Collections.ObjectModel;
using System.Runtime.CompilerServices;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Typed;

namespace ShardedKv.Core.Collections;

/// <summary>Reads a collection's values by their IDs. <see cref="IndexLookup{T}"/> finds them by an index.</summary>
/// <param name="transaction">Its writes count as if they were committed. Null outside of transactions.</param>
internal sealed class CollectionReader<T>(KvCollection<T> collection, IKvStore store, KvTransaction? transaction = null)
{
    /// <summary>So many of the longest keys fit into one request.</summary>
    private const int IdsAtOnce = 500;

    public CollectionStore Store { get; } = collection.In(store, transaction);

    public bool IsInTransaction => transaction is not null;

    private CollectionKeys Keys => Store.Keys;

    public async Task<T?> GetAsync(Key id, CancellationToken cancellation) =>
        Keys.Value(id.Span) is var key
        && Seen(key, await Store.Whole.ReadAsync(key, cancellation).ConfigureAwait(false)) is { } found
            ? ValueOf(id, found)
            : default;

    public async Task<KvEntry<T>?> GetEntryAsync(Key id, CancellationToken cancellation) =>
        Keys.Value(id.Span) is var key
        && Seen(key, await Store.Whole.ReadAsync(key, cancellation).ConfigureAwait(false)) is { } found
            ? EntryOf(id, found)
            : null;

    public async Task<IReadOnlyList<KvEntry<T>>> GetManyAsync(Key[] ids, CancellationToken cancellation)
    {
        List<KvEntry<T>> entries = [];
        foreach (var some in ids.Chunk(IdsAtOnce))
        {
            var keys = Array.ConvertAll(some, id => Keys.Value(id.Span));
            await foreach (var (place, stored) in Store.GetManyAsync(keys, cancellation).Index().ConfigureAwait(false))
            {
                if (Seen(keys[place], stored) is { } found)
                {
                    entries.Add(EntryOf(some[place], found));
                }
            }
        }

        return entries;
    }

    /// <summary>Reads a value through the transaction, whose commit then compares it.</summary>
    public async Task<T?> GetComparedAsync(Key id) =>
        await transaction!.GetAsync(Keys.Value(id.Span)).ConfigureAwait(false) is { } value
            ? ValueOf(id, new Found(value, default))
            : default;

    public KvEntry<T> EntryOf(Key id, Found found) =>
        new(TextKeys.TextOf(id), ValueOf(id, found), found.Revision, null);

    public IAsyncEnumerable<KvEntry<T>> ListAsync(CancellationToken cancellation) =>
        ValuesAsync(new Scan(Keys.Values), cancellation).Select(row => EntryOf(row.Id, row.Found));

    public async Task<KvPage<T>> ListPageAsync(int size, string? after, CancellationToken cancellation)
    {
        var cursor = new PageCursor(collection.Name, Query: null);
        var scan = new Scan(Keys.Values) { Limit = Math.Min(size + 1, Scan.LimitMax) };
        if (cursor.PlaceIn(after) is { } last)
        {
            scan = scan with { Range = scan.Range with { From = Keys.Value([.. last.Span, 0]) } };
        }

        var rows = await ValuesAsync(scan, cancellation).Take(size + 1).ToListAsync(cancellation).ConfigureAwait(false);
        var next = rows.Count > size ? cursor.TextOf(rows[^2].Id.Span) : null;
        return new([.. rows.Take(size).Select(row => EntryOf(row.Id, row.Found))], next);
    }

    /// <summary>The store counts the values, unless the transaction has written one of them.</summary>
    public async Task<long> CountValuesAsync(CancellationToken cancellation)
    {
        if (Written().Count > 0)
        {
            return await RowsAsync(new Scan(Keys.Values) { Content = ScanContent.Keys }, cancellation)
                .LongCountAsync(cancellation).ConfigureAwait(false);
        }

        await BeginRangeAsync(isCount: true).ConfigureAwait(false);
        var count = new Scan(Keys.Values) { Content = ScanContent.Count };
        return ((Scanned)await Store.Whole.SendAsync(count, cancellation).ConfigureAwait(false)).Count;
    }

    /// <inheritdoc cref="KvTransaction.BeginRangeAsync"/>
    /// <returns>Null outside of transactions.</returns>
    public async ValueTask<RangeProgress?> BeginRangeAsync(bool isCount) => transaction is null
        ? null
        : await transaction.BeginRangeAsync(Keys, isCount, Store.Known.Level).ConfigureAwait(false);

    /// <summary>What a value holds for the transaction, given what the store has.</summary>
    public Found? SeenOf(Key id, Found stored) => transaction is null ? stored : Seen(Keys.Value(id.Span), stored);

    /// <summary>The values that the transaction has written so far, by their IDs. Null stands for a deletion.</summary>
    public IReadOnlyDictionary<Key, ReadOnlyMemory<byte>?> Written() => transaction is null
        ? ReadOnlyDictionary<Key, ReadOnlyMemory<byte>?>.Empty
        : transaction.WritesIn(Keys.Values)
            .ToDictionary(write => new KeyPrefix(Keys.Value([])).Remove(write.Key), write => write.Value);

    private T ValueOf(Key id, Found found)
    {
        if (transaction is not null && Keys.Value(id.Span) is var key)
        {
            transaction.NoteRead<T>(key);
            transaction.NoteFound(key, found);
        }

        return Store.Whole.Options.Serializer.Decode<T>(id, StoredValue.PayloadOf(found.Value));
    }

    private Found? Seen(Key key, Found? stored) => transaction is null ? stored : transaction.Overlay(key, stored);

    private IAsyncEnumerable<(Key Id, Found Found)> ValuesAsync(Scan scan, CancellationToken cancellation)
    {
        var start = new KeyPrefix(Keys.Value([]));
        return from row in RowsAsync(scan, cancellation)
               let found = Seen(row.Key, new Found(row.Value, row.Revision))
               where found is not null
               select (start.Remove(row.Key), found);
    }

    /// <summary>Lists the stored rows together with those that the transaction had written when the listing began. So
    /// a loop that changes what it finds does not find its own changes.</summary>
    private IAsyncEnumerable<ScannedRow> RowsAsync(Scan scan, CancellationToken cancellation) =>
        StoredRowsAsync(scan, cancellation).With(() => transaction?.WritesIn(scan.Range) ?? []);

    private async IAsyncEnumerable<ScannedRow> StoredRowsAsync(
        Scan scan, [EnumeratorCancellation] CancellationToken cancellation)
    {
        var range = await BeginRangeAsync(isCount: scan.Content == ScanContent.Keys).ConfigureAwait(false);
        var idAt = Keys.Value([]).Span.Length;
        range?.First = scan.Range.From is { } from && from.Span.Length > idAt ? Key.Of(from.Memory[idAt..]) : null;
        await foreach (var row in Store.Whole.RowsAsync(scan, cancellation).ConfigureAwait(false))
        {
            range?.Last = Key.Of(row.Key.Memory[idAt..]);
            yield return row;
        }

        range?.Last = null;
    }
}
