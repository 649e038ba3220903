using System.Diagnostics;
using Akka.Actor;

namespace ShardedKv.Persistence.Reminders;

/// <summary>Asks a receiver. A message's timeout begins anew with each reply to an earlier one.</summary>
/// <remarks>Otherwise a burst would time out in a slow actor's mailbox, and its retries would queue behind it and time
/// out too, although the actor handles them all.</remarks>
internal sealed class AwaitedReplies(ICanTell receiver, TimeSpan timeout)
{
    /// <summary>When the timeout of each unanswered message began, in the order of their sending.</summary>
    private readonly LinkedList<long> _began = [];

    /// <exception cref="AskTimeoutException">There was no reply in time.</exception>
    public async Task<object> AskAsync(object? message, CancellationToken cancellation)
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var own = new LinkedListNode<long>(Stopwatch.GetTimestamp());
        var reply = receiver.Ask<object>(message, Timeout.InfiniteTimeSpan, end.Token);
        lock (_began)
        {
            _began.AddLast(own);
        }

        while (!reply.IsCompleted
            && timeout - Stopwatch.GetElapsedTime(Volatile.Read(ref own.ValueRef)) is { TotalMilliseconds: >= 1 } left)
        {
            await ((Task)reply).WaitAsync(left, CancellationToken.None)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        var (isAnswered, now) = (reply.IsCompleted, Stopwatch.GetTimestamp());
        lock (_began)
        {
            for (var later = own.Next; isAnswered && later is not null; later = later.Next)
            {
                Volatile.Write(ref later.ValueRef, now);
            }

            _began.Remove(own);
        }

        if (isAnswered)
        {
            return await reply.ConfigureAwait(false);
        }

        await end.CancelAsync().ConfigureAwait(false);
        throw new AskTimeoutException($"The receiver did not reply within the AckTimeout of {timeout}.");
    }
}
