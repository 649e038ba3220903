using System.Runtime.CompilerServices;

namespace ShardedKv.Core.Requests;

/// <summary>A watch without an end.</summary>
public static class KvStoreWatches
{
    private static readonly TimeSpan PauseMax = TimeSpan.FromSeconds(1);

#pragma warning disable RS0030 // It decides nothing: it waits for the store, as its callers would.
    /// <summary>
    /// Tells changes as they happen until it is cancelled, through moves, restarts and outages of the store. The first answer has none and says that the watch has begun. To go on later where you
    /// have stopped, keep the <see cref="Watched.Next"/> of the last answer that you are done with.
    /// </summary>
    /// <param name="deadline">As in <see cref="IKvStore.AskAsync"/>: so long nothing may change until an answer without changes is passed on.</param>
    /// <exception cref="WatchException">The watch could not begin, or cannot go on: changes are missing (<see cref="Compacted"/>).</exception>
    /// <exception cref="OperationCanceledException">The caller has cancelled.</exception>
    public static async IAsyncEnumerable<Watched> WatchAsync(
        this IKvStore store, Watch watch, TimeSpan? deadline = null, [EnumeratorCancellation] CancellationToken cancellation = default)
    {
        var hasBegun = false;
        var pause = TimeSpan.FromMilliseconds(10);
        while (true)
        {
            var reply = await store.AskAsync(watch, deadline, cancellation).ConfigureAwait(false);
            if (reply is Watched news)
            {
                hasBegun = true;
                pause = TimeSpan.FromMilliseconds(10);
                watch = watch with { From = news.Next };
                yield return news;
            }
            else if (hasBegun && reply.MaySendAgain)
            {
                await Task.Delay(pause, cancellation).ConfigureAwait(false);
                pause = pause * 2 < PauseMax ? pause * 2 : PauseMax;
            }
            else
            {
                throw new WatchException(reply, watch.From);
            }
        }
    }
#pragma warning restore RS0030
}

/// <summary>A watch could not go on.</summary>
/// <param name="reply">What the store said instead of changes.</param>
/// <param name="from">Behind which nothing was told; null: it has not begun.</param>
public sealed class WatchException(KvReply reply, SessionToken? from) : Exception(reply is Compacted
    ? "The store does not keep the changes any more that the watch was to go on from. Read what you watch anew, and watch from there"
    : $"The watch has ended: {reply}")
{
    public KvReply Reply { get; } = reply;

    public SessionToken? From { get; } = from;
}
