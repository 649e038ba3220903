using System.Runtime.CompilerServices;
using Akka;
using Akka.Streams.Dsl;
using ShardedKv.Actors.Typed;
using ShardedKv.Core.Requests;

namespace ShardedKv;

/// <summary>Sources and flows for Akka.Streams. A <see cref="KvException"/> fails the stream.</summary>
public static class KvStreams
{
    /// <summary>A source of the changes under a prefix, as <see cref="KvWatches.WatchAsync"/> reports them.</summary>
    /// <returns>
    /// Its materialized task completes when the watch has started, which it does at the first demand.
    /// </returns>
    public static Source<KvChange, Task> Changes(this IKvStore store, string prefix)
    {
        var view = KvStore.Of(store);
        return Source.Setup((_, _) =>
        {
            var started = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            return Source.From(() => ChangesAsync(view, prefix, started)).MapMaterializedValue(_ => started.Task);
        }).MapMaterializedValue(started => started.Unwrap());
    }

    /// <summary>A source of the entries under a prefix, as <see cref="KvReads.ScanAsync"/> lists them.</summary>
    public static Source<KvEntry<T>, NotUsed> Entries<T>(this IKvStore store, string prefix)
    {
        var view = KvStore.Of(store);
        return Source.From(() => view.ScanAsync<T>(prefix));
    }

    /// <summary>
    /// A flow that stores each key with its value, and emits it once it is stored, in the order of arrival. Writes of
    /// the same key are applied in that order too.
    /// </summary>
    /// <param name="parallelism">The most writes in progress. Beyond it, the flow slows its source down.</param>
    /// <param name="expiresAfter">The time to live of each key, or null for none.</param>
    public static Flow<(string Key, T Value), KvEntry<T>, NotUsed> Puts<T>(
        this IKvStore store, int parallelism = 64, TimeSpan? expiresAfter = null)
    {
        var view = KvStore.Of(store);
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(parallelism);
        return Flow.Setup<(string Key, T Value), KvEntry<T>, NotUsed>((_, _) =>
        {
            var order = new KeyOrder();
            return Flow.Create<(string Key, T Value)>().SelectAsync(parallelism, async put =>
            {
                var revision = await order.RunAsync(put.Key, () => view.PutAsync(put.Key, put.Value, expiresAfter))
                    .ConfigureAwait(false);
                return new KvEntry<T>(put.Key, put.Value, revision, expiresAfter);
            });
        }).MapMaterializedValue(_ => NotUsed.Instance);
    }

    private static async IAsyncEnumerable<KvChange> ChangesAsync(
        KvStore store,
        string prefix,
        TaskCompletionSource started,
        [EnumeratorCancellation] CancellationToken cancellation = default)
    {
        var starting = store.WatchAsync(prefix, cancellation);
        await ((Task)starting).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        started.SetFromTask(starting);
        await foreach (var change in (await starting.ConfigureAwait(false)).ConfigureAwait(false))
        {
            yield return change;
        }
    }
}
