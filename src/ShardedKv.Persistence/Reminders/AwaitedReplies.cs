using System.Diagnostics;
using Akka.Actor;

namespace ShardedKv.Persistence.Reminders;

/// <summary>Asks a receiver. A message's timeout begins anew with each reply to an earlier one.</summary>
/// <remarks>Otherwise a burst would time out in a slow actor's mailbox, and its retries would queue behind it and time
/// out too, although the actor handles them all.</remarks>
internal sealed class AwaitedReplies(ICanTell receiver, TimeSpan timeout)
{
    /// <summary>So many messages can still be answered after their timeouts. Beyond it the oldest is forgotten.
    /// </summary>
    private const int LateMax = 20_000;

    private static readonly TimeSpan SlowestReplyAgeMax = TimeSpan.FromMinutes(1);

    private readonly Lock _lock = new();

    /// <summary>When the timeout of each unanswered message began, in the order of their sending.</summary>
    private readonly LinkedList<long> _began = [];

    private readonly LinkedList<CancellationTokenSource> _late = [];

    /// <summary>The longest wait for a reply in recent times, and when it ended.</summary>
    private (TimeSpan Wait, long At) _slowest;

    /// <summary>A message that has waited this long is stalled, unless the receiver is known to be so slow.</summary>
    public TimeSpan StallMin => timeout / 10;

    /// <summary>Counts the unanswered messages. An actor that works through its mailbox has no stalled ones, because
    /// each of its replies begins their wait anew.</summary>
    public (int Active, int Stalled) Count()
    {
        lock (_lock)
        {
            var (patience, active) = (TimeSpan.FromTicks(Math.Max(StallMin.Ticks, 2 * _slowest.Wait.Ticks)), 0);
            var limit = Stopwatch.GetTimestamp() - (long)(patience.TotalSeconds * Stopwatch.Frequency);
            for (var one = _began.Last; one?.Value > limit; one = one.Previous)
            {
                active++;
            }

            return (active, _began.Count - active);
        }
    }

    /// <param name="onLateReply">Gets a reply that comes after the timeout or the cancellation.</param>
    /// <exception cref="AskTimeoutException">There was no reply in time.</exception>
    public async Task<object> AskAsync(object? message, Func<object, Task> onLateReply, CancellationToken cancellation)
    {
        var (forget, own) = (new CancellationTokenSource(), new LinkedListNode<long>(0));
        var reply = receiver.Ask<object>(message, Timeout.InfiniteTimeSpan, forget.Token);
        lock (_lock)
        {
            own.Value = Stopwatch.GetTimestamp();
            _began.AddLast(own);
        }

        while (!reply.IsCompleted && !cancellation.IsCancellationRequested
            && timeout - Stopwatch.GetElapsedTime(Volatile.Read(ref own.ValueRef)) is { TotalMilliseconds: >= 1 } left)
        {
            await ((Task)reply).WaitAsync(left, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        var isAnswered = reply.IsCompleted;
        End(own, isAnswered);
        if (isAnswered)
        {
            return await reply.ConfigureAwait(false);
        }

        _ = AwaitLateAsync(reply, forget, own.Value, onLateReply);
        cancellation.ThrowIfCancellationRequested();
        throw new AskTimeoutException($"The receiver did not reply within the AckTimeout of {timeout}.");
    }

    private void End(LinkedListNode<long> own, bool isAnswered)
    {
        lock (_lock)
        {
            if (isAnswered)
            {
                var now = NoteReply(own.Value);
                for (var later = own.Next; later is not null; later = later.Next)
                {
                    Volatile.Write(ref later.ValueRef, now);
                }
            }

            _began.Remove(own);
        }
    }

    /// <returns>The present timestamp.</returns>
    private long NoteReply(long began)
    {
        var now = Stopwatch.GetTimestamp();
        var wait = Stopwatch.GetElapsedTime(began, now);
        if (wait > _slowest.Wait || Stopwatch.GetElapsedTime(_slowest.At, now) > SlowestReplyAgeMax)
        {
            _slowest = (wait, now);
        }

        return now;
    }

    private async Task AwaitLateAsync(
        Task<object> reply, CancellationTokenSource forget, long began, Func<object, Task> onReply)
    {
        var own = new LinkedListNode<CancellationTokenSource>(forget);
        lock (_lock)
        {
            _late.AddLast(own);
            if (_late.Count > LateMax)
            {
                _ = _late.First!.Value.CancelAsync();
                _late.RemoveFirst();
            }
        }

        await ((Task)reply).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        lock (_lock)
        {
            own.List?.Remove(own);
            if (!reply.IsCompletedSuccessfully)
            {
                return;
            }

            NoteReply(began);
        }

        await onReply(await reply.ConfigureAwait(false)).ConfigureAwait(false);
    }
}
