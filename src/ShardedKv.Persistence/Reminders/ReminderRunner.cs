using Akka.Actor;
using Akka.Event;
using ShardedKv.Persistence.Access;

namespace ShardedKv.Persistence.Reminders;

/// <summary>Runs on every member that has a queue's receiver. It waits for the queue's lock, and delivers while it
/// holds it.</summary>
internal sealed class ReminderRunner(KvReminders queue, ICanTell receiver, ILoggingAdapter log)
{
    /// <summary>Completes when it has been cancelled and has released the lock.</summary>
    public Task RunAsync(CancellationToken stop)
    {
        var sender = new ReminderSender(queue, receiver, log, stop);
        var turns = new DeliveryTurns(queue.Options.ConcurrencyMax);
        return new JobLoop($"The queue of reminders '{queue.Queue}'", log).RepeatAsync(AttemptAsync, stop);

        async Task AttemptAsync(Action progress)
        {
            // A member that does not know the time must not keep the lock from one that does.
            await queue.NowAsync(stop).ConfigureAwait(false);
            var store = await queue.StoreAsync(stop).ConfigureAwait(false);
            await JobLoop.HoldAsync(
                store, queue.Keys.Lock, held => QueueReader.RunAsync(queue, store, sender, turns, held), stop)
                .ConfigureAwait(false);
            progress();
        }
    }
}
