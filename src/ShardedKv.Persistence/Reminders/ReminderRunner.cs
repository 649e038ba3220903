using Akka.Actor;
using Akka.Event;
using ShardedKv.Core.Requests;
using ShardedKv.Persistence.Access;

namespace ShardedKv.Persistence.Reminders;

/// <summary>Runs on every member that has a queue's receiver. It waits for the queue's lock, and delivers while it
/// holds it.</summary>
internal sealed class ReminderRunner(KvReminders queue, ICanTell receiver, ActorSystem system, ILoggingAdapter log)
{
    private readonly AwaitedReplies _replies = new(receiver, queue.Options.AckTimeout);
    private long _nextWarningAt;

    /// <summary>Completes when it has been cancelled and has released the lock.</summary>
    public Task RunAsync(CancellationToken stop)
    {
        _ = JobMetrics.ReportQueueAsync(system, queue.Queue, () => MeasureAsync(stop), stop);
        return new JobLoop($"The queue of reminders '{queue.Queue}'", log).RepeatAsync(AttemptAsync, stop);

        async Task AttemptAsync(Action progress)
        {
            // A member that does not know the time must not keep the lock from one that does.
            await queue.NowAsync(stop).ConfigureAwait(false);
            var store = await queue.StoreAsync(stop).ConfigureAwait(false);
            await JobLoop.HoldAsync(
                store, queue.Keys.Lock, held => QueueReader.RunAsync(queue, store, DeliverAsync, held), stop)
                .ConfigureAwait(false);
            progress();
        }
    }

    /// <returns>Null if the receiver has acknowledged the reminder, and otherwise the reason.</returns>
    private async Task<string?> DeliverAsync(PlacedReminder due, CancellationToken cancellation)
    {
        Exception? failure;
        try
        {
            var reminder = queue.WithMessage(due.Name, due.Row!);
            var message = queue.Options.Prepare is { } prepare ? prepare(reminder) : reminder.Message;
            var reply = await _replies.AskAsync(message, cancellation).ConfigureAwait(false);
            failure = reply is Status.Failure status
                ? status.Cause ?? new InvalidOperationException("The receiver has replied with a failure.")
                : reply as Exception;
        }
        catch (Exception thrown) when (!cancellation.IsCancellationRequested)
        {
            failure = thrown;
        }

        if (failure is null)
        {
            return null;
        }

        var error = QuotedText.Excerpt($"{failure.GetType().Name}: {failure.Message}", QuotedText.MessageCharactersMax);
        Warn($"Attempt {due.Row!.Failures + 1} of {queue.Options.AttemptsMax} for '{QuotedText.Excerpt(due.Name)}' has "
            + $"failed. {error}");
        return error;
    }

    /// <summary>It logs at most once in ten seconds, because thousands of reminders can fail for one reason.</summary>
    private void Warn(string problem)
    {
        var (now, next) = (Environment.TickCount64, Volatile.Read(ref _nextWarningAt));
        if (now >= next && Interlocked.CompareExchange(ref _nextWarningAt, now + 10_000, next) == next)
        {
            log.Warning("Reminders of '{0}': {1}", queue.Queue, problem);
        }
    }

    private async Task<(TimeSpan Overdue, long Failed)> MeasureAsync(CancellationToken stop)
    {
        var now = await queue.NowAsync(stop).ConfigureAwait(false);
        var store = await queue.StoreAsync(stop).ConfigureAwait(false);
        return await new ReminderRows(new StoreCalls(store, store.Timeout, stop), queue.Keys)
            .MeasureAsync(now.Earliest.UtcTicks).ConfigureAwait(false);
    }
}
