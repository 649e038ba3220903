using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Typed;

namespace ShardedKv.Core.Collections;

/// <summary>Builds and drops the indexes of a collection.</summary>
/// <remarks>Once an index is in the stored definition, every put maintains it or is refused. So one pass over the
/// values that begins afterwards completes it.</remarks>
internal sealed class IndexUpkeep<T>(KvCollection<T> collection, IKvStore store)
{
    private const int ValuesAtOnce = 64;
    private const int DeletesAtOnce = 400;

    private readonly KvStore _whole = KvStore.LinearizableOf(store).WithoutPrefix();
    private readonly CollectionReader<T> _reader = new(collection, KvStore.LinearizableOf(store));

    public async Task BuildAsync(CancellationToken cancellation)
    {
        // An unused collection is left alone, so that a backup can still be restored into a new cluster.
        while (await _reader.DefinitionAsync(cancellation).ConfigureAwait(false) is { } stored
            && collection.Extend(stored).Indexes.Any(index => !index.IsComplete))
        {
            await PassAsync(cancellation).ConfigureAwait(false);
        }
    }

    /// <summary>Completes the indexes, except for one that is dropped and added again meanwhile.</summary>
    private async Task PassAsync(CancellationToken cancellation)
    {
        // The lock only saves work. Two builders would do no harm.
        var held = await _whole.LockAsync(_reader.Keys.Definition(0), null, cancellation).ConfigureAwait(false);
        await using var releasing = held.ConfigureAwait(false);
        var definition = await store.TransactAsync(attempt => WriterIn(attempt).DefineAsync(), cancellation)
            .ConfigureAwait(false);
        var building = definition.Indexes.RemoveAll(index => index.IsComplete);
        if (building.IsEmpty)
        {
            return;
        }

        var lacking = _reader.ValuesAsync(_reader.AllValues, cancellation)
            .Where(row => building.Any(index => Lacks(row.Id, row.Stored, index))).Select(row => row.Id);
        await foreach (var ids in lacking.Chunk(ValuesAtOnce).ConfigureAwait(false))
        {
            await RewriteAsync(ids, cancellation).ConfigureAwait(false);
        }

        await ChangeAsync(index => building.Contains(index) ? index with { IsComplete = true } : index, cancellation)
            .ConfigureAwait(false);
    }

    public async Task<bool> DropAsync(string name, CancellationToken cancellation)
    {
        if (await ChangeAsync(index => index.Name == name ? null : index, cancellation).ConfigureAwait(false)
            is not { } before)
        {
            return false;
        }

        // This also finishes earlier drops that were interrupted.
        var kept = before.Indexes.Where(index => index.Name != name).Select(index => index.Number);
        foreach (var number in Enumerable.Range(1, before.NextNumber - 1).Except(kept))
        {
            var scan = new Scan(KeyRange.Prefix(_reader.Keys.Entry(FieldEncoding.OfIndexNumber(number))));
            await foreach (var rows in _whole.RowsAsync(scan, cancellation).Chunk(DeletesAtOnce).ConfigureAwait(false))
            {
                var deletion = new Transaction([], [.. rows.Select(row => new Delete(row.Key))], []);
                await _whole.SendAsync(deletion, cancellation).ConfigureAwait(false);
            }
        }

        return before.Find(name) is not null;
    }

    private CollectionWriter<T> WriterIn(KvTransaction transaction) => new(collection, transaction);

    private bool Lacks(Key id, StoredValue stored, StoredIndex index)
    {
        try
        {
            return collection.Own(index).EntriesOf(index, id, _reader.ValueOf(id, stored))
                .Except(stored.Entries).Any();
        }
        catch (Exception failure) when (failure is not KvException)
        {
            throw new KvValueException(
                $"The index '{index.Name}' cannot compute the field of '{TextKeys.Excerpt(id)}': {failure.Message}",
                failure);
        }
    }

    /// <summary>Puts values again. They are halved if they are too large or too busy for one transaction.</summary>
    private async Task RewriteAsync(Key[] ids, CancellationToken cancellation)
    {
        var attempts = 0;
        try
        {
            await store.TransactAsync(AttemptAsync, cancellation).ConfigureAwait(false);
        }
        catch (KvException failure) when (
            ids.Length > 1
                && failure is KvConflictException or KvRejectedException { Reason: RejectReason.BatchBounds })
        {
            await RewriteAsync(ids[..(ids.Length / 2)], cancellation).ConfigureAwait(false);
            await RewriteAsync(ids[(ids.Length / 2)..], cancellation).ConfigureAwait(false);
        }

        async Task AttemptAsync(KvTransaction transaction)
        {
            if (++attempts > 1 && ids.Length > 1)
            {
                throw new KvConflictException("Other writers have changed one of the values.");
            }

            var writer = WriterIn(transaction);
            await writer.DefinitionAsync().ConfigureAwait(false);
            await Task.WhenAll(ids.Select(async id =>
            {
                if (await writer.ReadAsync(id).ConfigureAwait(false) is { } stored)
                {
                    await writer.PutAsync(id, stored.Payload, _reader.ValueOf(id, stored)).ConfigureAwait(false);
                }
            })).ConfigureAwait(false);
        }
    }

    /// <param name="change">Returns null to remove an index.</param>
    /// <returns>The definition before the change.</returns>
    private Task<StoredCollection?> ChangeAsync(Func<StoredIndex, StoredIndex?> change, CancellationToken cancellation)
    {
        return store.TransactAsync(AttemptAsync, cancellation);

        async Task<StoredCollection?> AttemptAsync(KvTransaction transaction)
        {
            var stored = await WriterIn(transaction).DefinitionAsync().ConfigureAwait(false);
            if (stored is not null)
            {
                var changed = stored with { Indexes = [.. stored.Indexes.Select(change).OfType<StoredIndex>()] };
                changed.WriteTo(transaction, _reader.Keys);
            }

            return stored;
        }
    }
}
