using System.Runtime.CompilerServices;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Typed;

namespace ShardedKv;

/// <summary>Watches keys by their prefix.</summary>
public static class KvWatches
{
    /// <summary>
    /// Starts to watch the keys that begin with a prefix. Every change after the task has completed is reported, so you
    /// can read the current values then without missing anything. The changes of one key arrive in order.
    /// </summary>
    /// <remarks>
    /// The watch waits through outages, and ends when it is cancelled. A change can lack a large value
    /// (<see cref="KvChange.HasValue"/>). The store keeps nothing for a watcher, so there is nothing to dispose.
    /// </remarks>
    /// <param name="prefix">An empty prefix watches all keys.</param>
    /// <returns>
    /// The changes. Enumerating them throws a <see cref="KvCompactedException"/> if you fall too far behind.
    /// </returns>
    public static async Task<IAsyncEnumerable<KvChange>> WatchAsync(
        this IKvStore store, string prefix, CancellationToken cancellation = default)
    {
        var (view, watch) = (KvStore.Of(store), new Watch(TextKeys.RangeOf(prefix)));
        var start = (Watched)await view.SendAsync(watch, cancellation).ConfigureAwait(false);
        return ChangesAsync(view, watch with { From = start.Next }, cancellation);
    }

    private static async IAsyncEnumerable<KvChange> ChangesAsync(
        KvStore store, Watch watch, [EnumeratorCancellation] CancellationToken cancellation)
    {
        while (true)
        {
            var news = await ThroughOutagesAsync(
                async () => (Watched)await store.SendAsync(watch, cancellation).ConfigureAwait(false),
                cancellation).ConfigureAwait(false);
            foreach (var change in news.Changes)
            {
                var whole = await WithContentAsync(store, change, cancellation).ConfigureAwait(false);
                yield return new KvChange(whole, store.Options.Serializer);
            }

            watch = watch with { From = news.Next };
        }
    }

    private static async ValueTask<KeyChange> WithContentAsync(
        KvStore store, KeyChange change, CancellationToken cancellation)
    {
        if (change.Value is not { } value || !ObjectHead.IsHead(value.Span))
        {
            return change;
        }

        try
        {
            var content = await ThroughOutagesAsync(
                () => store.ContentOfAsync(change.Key, value, cancellation).AsTask(),
                cancellation).ConfigureAwait(false);
            return change with { Value = content };
        }
        catch (KvValueException)
        {
            // The change is still news. Only a caller that asks for the value gets an exception.
            return change with { Value = null };
        }
    }

    internal static async Task<T> ThroughOutagesAsync<T>(Func<Task<T>> attempt, CancellationToken cancellation)
    {
        var retries = new RetryLoop(RetryPolicy.Restart);
        while (true)
        {
            try
            {
                return await attempt().ConfigureAwait(false);
            }
            catch (KvUnavailableException)
            {
                await retries.PauseAsync(null, cancellation).ConfigureAwait(false);
            }
        }
    }
}
