using Akka.Actor;
using Akka.Event;
using ShardedKv.Core.Requests;
using ShardedKv.Persistence.Formats;

namespace ShardedKv.Persistence.Reminders;

/// <summary>Sends the reminders of a queue to its receiver, and judges the replies.</summary>
/// <param name="stop">The member's end. A late reply counts until then, even if another member delivers by now.</param>
internal sealed class ReminderSender(KvReminders queue, ICanTell receiver, ILoggingAdapter log, CancellationToken stop)
{
    /// <summary>Thousands of reminders can fail for one reason, so each kind of problem is logged only so often.
    /// </summary>
    private const long LogIntervalMs = 10_000;

    private long _nextWarningAt;
    private long _nextErrorAt;

    public AwaitedReplies Replies { get; } = new(receiver, queue.Options.AckTimeout);

    /// <returns>Null if this member cannot deserialize the message, or could not work out the next occurrence.
    /// </returns>
    public KvReminder? Open(string name, ReminderRow row)
    {
        try
        {
            if (row.Repeats is { Interval: 0 } cron)
            {
                _ = TimeZoneInfo.FindSystemTimeZoneById(cron.Zone);
            }

            return queue.WithMessage(name, row);
        }
        catch (Exception fault) when (fault is not OutOfMemoryException)
        {
            Log(LogLevel.ErrorLevel, ref _nextErrorAt, $"This member cannot deliver '{QuotedText.Excerpt(name)}', "
                + $"which waits for another. Correct the member, or cancel the reminder. {TextOf(fault)}");
            return null;
        }
    }

    /// <returns>Null if the receiver has acknowledged the reminder, and otherwise the reason.</returns>
    public async Task<string?> SendAsync(KvReminder reminder, CancellationToken cancellation)
    {
        Exception? failure;
        try
        {
            var message = queue.Options.Prepare is { } prepare ? prepare(reminder) : reminder.Message;
            var onLateReply = LateAcknowledgement(reminder.Name, reminder.OccurrenceId);
            failure = FailureIn(await Replies.AskAsync(message, onLateReply, cancellation).ConfigureAwait(false));
        }
        catch (Exception thrown) when (!cancellation.IsCancellationRequested)
        {
            failure = thrown;
        }

        if (failure is null)
        {
            return null;
        }

        Log(LogLevel.WarningLevel, ref _nextWarningAt, $"Attempt {reminder.Failures + 1} of {queue.Options.AttemptsMax}"
            + $" for '{QuotedText.Excerpt(reminder.Name)}' has failed. {TextOf(failure)}");
        return TextOf(failure);
    }

    private static Exception? FailureIn(object reply) => reply is Status.Failure status
        ? status.Cause ?? new InvalidOperationException("The receiver has replied with a failure.")
        : reply as Exception;

    private static string TextOf(Exception failure) =>
        QuotedText.Excerpt($"{failure.GetType().Name}: {failure.Message}", QuotedText.MessageCharactersMax);

    /// <summary>It does not hold the message, because it may wait for long.</summary>
    private Func<object, Task> LateAcknowledgement(string name, string occurrenceId) =>
        reply => FailureIn(reply) is null ? AcknowledgeAsync(name, occurrenceId) : Task.CompletedTask;

    private async Task AcknowledgeAsync(string name, string occurrenceId)
    {
        try
        {
            var now = (await queue.NowAsync(stop).ConfigureAwait(false)).Earliest.UtcTicks;
            var store = await queue.StoreAsync(stop).ConfigureAwait(false);
            await store.TransactAsync(
                transaction => new ReminderChange(transaction, queue.Keys, name).AcknowledgeAsync(occurrenceId, now),
                stop).ConfigureAwait(false);
        }
        catch (Exception failure) when (!stop.IsCancellationRequested)
        {
            Log(LogLevel.WarningLevel, ref _nextWarningAt, $"The late reply for '{QuotedText.Excerpt(name)}' was not "
                + $"stored, so the reminder may be delivered again. {TextOf(failure)}");
        }
    }

    private void Log(LogLevel level, ref long nextAt, string problem)
    {
        var (now, next) = (Environment.TickCount64, Volatile.Read(ref nextAt));
        if (now >= next && Interlocked.CompareExchange(ref nextAt, now + LogIntervalMs, next) == next)
        {
            log.Log(level, null, "Reminders of '{0}': {1}", queue.Queue, problem);
        }
    }
}
