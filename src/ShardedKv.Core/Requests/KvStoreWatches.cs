using System.Runtime.CompilerServices;

namespace ShardedKv.Core.Requests;

/// <summary>A watch without an end.</summary>
public static class KvStoreWatches
{
    private static readonly TimeSpan PauseFirst = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan PauseMax = TimeSpan.FromSeconds(1);

#pragma warning disable RS0030 // It decides nothing: it waits for the store, as its callers would.
    /// <summary>
    /// Yields changes as they happen until it is cancelled, through moves, restarts and outages of the store. The first
    /// answer of a new watch has no changes and says that the watch has begun. To continue later, keep the
    /// <see cref="Watched.Next"/> of the last answer that you have handled.
    /// </summary>
    /// <remarks>
    /// Nothing is yielded during an outage; <see cref="WatchRepliesAsync"/> also reports those. After a cancellation
    /// one last answer can come, with the newest token.
    /// </remarks>
    /// <param name="deadline">How long to wait before yielding an answer without changes.</param>
    /// <exception cref="WatchException">
    /// The watch could not begin, or cannot go on because changes are missing (<see cref="Compacted"/>).
    /// </exception>
    /// <exception cref="OperationCanceledException">The caller has cancelled.</exception>
    public static async IAsyncEnumerable<Watched> WatchAsync(
        this IKvStore store, Watch watch, TimeSpan? deadline = null, [EnumeratorCancellation] CancellationToken cancellation = default)
    {
        await foreach (var reply in store.WatchRepliesAsync(watch, deadline, cancellation).ConfigureAwait(false))
        {
            if (reply is Watched news)
            {
                yield return news;
            }
        }
    }

    /// <summary>
    /// Like <see cref="WatchAsync"/>, but also yields each failure before it tries again. A <see cref="Watched"/> means
    /// that the watch works. Any other reply, usually <see cref="Unavailable"/>, means that changes may be happening
    /// that the caller will only hear of later. A node that is cut off says so within seconds.
    /// </summary>
    /// <inheritdoc cref="WatchAsync"/>
    public static async IAsyncEnumerable<KvReply> WatchRepliesAsync(
        this IKvStore store,
        Watch watch,
        TimeSpan? deadline = null,
        [EnumeratorCancellation] CancellationToken cancellation = default)
    {
        var hasBegun = false;
        var pause = PauseFirst;
        while (true)
        {
            KvReply reply;
            try
            {
                reply = await store.AskAsync(watch, deadline, cancellation).ConfigureAwait(false);
            }
            catch (WatchCanceledException canceled)
            {
                reply = canceled.Last;
            }

            // A node that has taken the token and waits for a shard has begun the watch, too.
            hasBegun |= reply is Watched or Unavailable { Reason: Watch.SilenceReason };
            if (reply is not Watched && !(hasBegun && reply.MaySendAgain))
            {
                throw new WatchException(reply, watch.From);
            }

            yield return reply;
            cancellation.ThrowIfCancellationRequested();
            if (reply is Watched news)
            {
                (watch, pause) = (watch with { From = news.Next }, PauseFirst);
            }
            else
            {
                await Task.Delay(pause, cancellation).ConfigureAwait(false);
                pause = pause * 2 < PauseMax ? pause * 2 : PauseMax;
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
