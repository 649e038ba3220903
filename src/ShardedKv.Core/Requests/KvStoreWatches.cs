using System.Runtime.CompilerServices;

namespace ShardedKv.Core.Requests;

/// <summary>Runs a <see cref="Watch"/> continuously.</summary>
public static class KvStoreWatches
{
#pragma warning disable RS0030 // It decides nothing: it waits for the store, as its callers would.
    /// <summary>
    /// Yields changes as they happen until it is cancelled, and continues through shard moves, restarts and outages.
    /// The first result of a new watch has no changes and confirms that the watch has started.
    /// </summary>
    /// <remarks>
    /// To continue later, save the <see cref="Watched.Next"/> of the last result that you have handled. After a
    /// cancellation, one last result can arrive with the newest token. Nothing is yielded during an outage; use
    /// <see cref="WatchRepliesAsync"/> to be told about outages.
    /// </remarks>
    /// <param name="store">The store to watch.</param>
    /// <param name="watch">The keys to watch, and optionally the position to continue from.</param>
    /// <param name="deadline">
    /// How long to wait before yielding a result without changes. Null uses the store's default.
    /// </param>
    /// <exception cref="WatchException">
    /// The watch could not start, or cannot continue because changes are missing (<see cref="Compacted"/>).
    /// </exception>
    /// <exception cref="OperationCanceledException"><paramref name="cancellation"/> was cancelled.</exception>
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
    /// Like <see cref="WatchAsync"/>, but also yields each failure before it retries. A <see cref="Watched"/> means
    /// that the watch is working. Any other reply, usually <see cref="Unavailable"/>, means that changes may be
    /// happening that will only be reported later. A node that is cut off reports this within seconds.
    /// </summary>
    /// <inheritdoc cref="WatchAsync"/>
    public static async IAsyncEnumerable<KvReply> WatchRepliesAsync(
        this IKvStore store,
        Watch watch,
        TimeSpan? deadline = null,
        [EnumeratorCancellation] CancellationToken cancellation = default)
    {
        var hasBegun = false;
        var retries = new RetryLoop(RetryPolicy.Patient);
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
            hasBegun |= reply is Watched or Unavailable { Cause: UnavailableCause.WatchedShardSilent };
            if (reply is not Watched && !(hasBegun && reply.MaySendAgain))
            {
                throw new WatchException(reply, watch.From);
            }

            yield return reply;
            cancellation.ThrowIfCancellationRequested();
            if (reply is Watched news)
            {
                (watch, retries) = (watch with { From = news.Next }, new RetryLoop(RetryPolicy.Patient));
            }
            else
            {
                await retries.PauseAsync(reply, cancellation).ConfigureAwait(false);
            }
        }
    }
#pragma warning restore RS0030
}

/// <summary>A watch could not start or cannot continue.</summary>
/// <param name="reply">The failure reply.</param>
/// <param name="from">The position that the watch had reached, or null if it never started.</param>
public sealed class WatchException(KvReply reply, SessionToken? from) : Exception(reply is Compacted
    ? "The store no longer keeps the changes that the watch needs in order to resume. Read the watched keys again, "
        + "and start a new watch from there"
    : $"The watch has ended: {(reply as Rejected)?.Detail ?? reply.ToString()}")
{
    /// <summary>
    /// The reply that ended the watch. <see cref="Compacted"/> means that changes are missing, and that you must read
    /// the keys again.
    /// </summary>
    public KvReply Reply { get; } = reply;

    /// <summary>The position up to which changes were reported, or null if the watch never started.</summary>
    public SessionToken? From { get; } = from;
}
