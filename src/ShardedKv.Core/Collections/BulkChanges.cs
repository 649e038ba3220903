using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Typed;

namespace ShardedKv.Core.Collections;

/// <summary>Carries out one call that changes many values of a collection, in <see cref="Steps"/>.</summary>
internal sealed class BulkChanges<T>(
    KvCollection<T> collection, IKvStore view, IProgress<long>? progress, CancellationToken cancellation)
{
    private readonly CollectionStore _store = collection.In(view).Current;
    private readonly StepPace _pace = new();

    public Task PutAsync(IEnumerable<T> values, Func<T, Key> idOf) => RunAsync(
        values.Select(value => new CollectionPut<T>(collection, _store, idOf(value), value)).ToAsyncEnumerable()
            .InSteps(_pace.Puts, put => put.PayloadBytes + put.Id.Span.Length, cancellation),
        async step =>
        {
            var puts = Enumerable.Reverse(step).DistinctBy(put => put.Id).ToList();
            var definition = await puts[0].DefinitionAsync(cancellation).ConfigureAwait(false);
            await _store.PutEachAsync(
                _pace, puts, put => put.AsRequest(definition), put => put.SendAsync(view, cancellation), cancellation)
                .ConfigureAwait(false);
            return step.Count;
        });

    /// <param name="change">Gets the ID and the present value.</param>
    public Task<long> ChangeAsync(FieldQuery query, Func<KvTransaction, string, T, Task> change)
    {
        var reader = new CollectionReader<T>(collection, KvStore.LinearizableOf(view));
        return RunAsync(
            new IndexLookup<T>(collection, reader, query).FindAsync(SizeOf, cancellation)
                .InSteps(() => Steps.TransactionsMax, found => found.Bytes, cancellation),
            async step => (await Task.WhenAll(step.Select(found => ChangeOneAsync(found.Id))).ConfigureAwait(false))
                .Count(isChanged => isChanged));

        static (string Id, int Bytes) SizeOf(KvEntry<T> entry, int bytes) => (entry.Key, bytes);

        Task<bool> ChangeOneAsync(string id) => view.TransactAsync(
            async transaction =>
            {
                var key = TextKeys.Of(id);
                if (await transaction.ReadAsync(_store.Keys.Value(key.Span)).ConfigureAwait(false) is not { } stored
                    || new CollectionReader<T>(collection, view, transaction).EntryOf(key, stored).Value is var value
                    && !query.Conditions.All(one => collection.Find(one.Index.Name)!.Meets(value, one)))
                {
                    return false;
                }

                await change(transaction, id, value).ConfigureAwait(false);
                return true;
            },
            cancellation);
    }

    /// <param name="run">Returns the number of values that the step has changed.</param>
    private async Task<long> RunAsync<TItem>(IAsyncEnumerable<List<TItem>> steps, Func<List<TItem>, Task<int>> run)
    {
        var (done, hasBegun) = (new StepCount(progress), false);
        try
        {
            await steps.RunEachAsync(async step =>
            {
                hasBegun = true;
                done.Add(await run(step).ConfigureAwait(false));
            }).ConfigureAwait(false);
            return done.Count;
        }
        catch (KvException failure) when (hasBegun)
        {
            failure.MayFollowChanges = true;
            throw;
        }
    }
}
