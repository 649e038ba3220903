using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Typed;

namespace ShardedKv.Core.Collections;

/// <summary>Carries out one call that changes many values of a collection, in <see cref="Steps"/>.</summary>
internal sealed class BulkChanges<T>(
    KvCollection<T> collection, IKvStore view, IProgress<long>? progress, CancellationToken cancellation)
{
    private const int PutsAtOnce = 2_000;
    private const int TransactionsAtOnce = 64;

    private readonly CollectionStore _store = collection.In(view).Current;

    public Task PutAsync(IEnumerable<T> values, Func<T, Key> idOf) => RunAsync(
        values.Select(value => new CollectionPut<T>(collection, _store, idOf(value), value)).ToAsyncEnumerable()
            .InSteps(PutsAtOnce, put => put.PayloadBytes + put.Id.Span.Length, cancellation),
        async step =>
        {
            var left = await PutTogetherAsync([.. Enumerable.Reverse(step).DistinctBy(put => put.Id)])
                .ConfigureAwait(false);
            foreach (var some in left.Chunk(TransactionsAtOnce))
            {
                await Task.WhenAll(some.Select(put => put.SendAsync(view, cancellation))).ConfigureAwait(false);
            }

            return step.Count;
        });

    /// <param name="change">Gets the ID and the present value.</param>
    public Task<long> ChangeAsync(KvQuery<T> query, Func<KvTransaction, string, T, Task> change)
    {
        var reader = new CollectionReader<T>(collection, KvStore.LinearizableOf(view));
        return RunAsync(
            new IndexLookup<T>(collection, reader, query).FindAsync(SizeOf, cancellation)
                .InSteps(TransactionsAtOnce, found => found.Bytes, cancellation),
            async step => (await Task.WhenAll(step.Select(found => ChangeOneAsync(found.Id))).ConfigureAwait(false))
                .Count(isChanged => isChanged));

        static (string Id, int Bytes) SizeOf(KvEntry<T> entry, int bytes) => (entry.Key, bytes);

        Task<bool> ChangeOneAsync(string id) => view.TransactAsync(
            async transaction =>
            {
                var key = TextKeys.Of(id);
                if (await transaction.ReadAsync(_store.Keys.Value(key.Span)).ConfigureAwait(false) is not { } stored
                    || new CollectionReader<T>(collection, view, transaction).EntryOf(key, stored).Value is var value
                    && query.Index.FieldsOf(key, value, only: query) is [])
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
        var (done, hasBegun) = (0L, false);
        try
        {
            await foreach (var step in steps.ConfigureAwait(false))
            {
                hasBegun = true;
                done += await run(step).ConfigureAwait(false);
                progress?.Report(done);
            }

            return done;
        }
        catch (KvException failure) when (hasBegun)
        {
            failure.MayFollowChanges = true;
            throw;
        }
    }

    /// <summary>Sends the puts as one request, which takes one log entry for each group.</summary>
    /// <returns>Those that have to go by themselves, to reserve a unique field or to learn why they were refused.
    /// </returns>
    private async Task<List<CollectionPut<T>>> PutTogetherAsync(List<CollectionPut<T>> puts)
    {
        var definition = await puts[0].DefinitionAsync(cancellation).ConfigureAwait(false);
        if (puts[0].AsRequest(definition) is not { } first)
        {
            return puts;
        }

        try
        {
            var request = new PutMany([first, .. puts.Skip(1).Select(put => put.AsRequest(definition)!)]);
            var answer = (ManyAnswered)await _store.Whole.SendAsync(request, cancellation).ConfigureAwait(false);
            return answer.Replies.FirstOrDefault(reply => reply is not (Done or Rejected)) is { } failed
                ? throw KvFailures.Of($"A put into '{_store.Name}'", failed)
                : [.. puts.Where((_, place) => answer.Replies[place] is Rejected)];
        }
        catch (KvRejectedException)
        {
            // Such a request cannot have a fencing token, and its index entries can make it too large.
            return puts;
        }
    }
}
