using ShardedKv.Core.Typed;

namespace ShardedKv.Persistence.Tests;

/// <summary>Reminders that a projection's handler sets and cancels, for new events and for replayed ones.</summary>
public sealed class ReminderReplayTests : ReminderSpec
{
    [Fact]
    public async Task A_replay_fires_no_reminder_that_was_cancelled_or_acknowledged()
    {
        var queue = Inbox.Start(System, Options);
        await SetAsync(queue, Event(1), "acknowledged", "m", AtOnce);
        await SetAsync(queue, Event(2), "cancelled", "m", KvSchedule.At(Noon + Hour));
        await HandleAsync(Event(3), transaction => queue.CancelInAsync(transaction, "cancelled"));
        await Inbox.AnswerAsync();
        await UntilAsync(async () => !await queue.ListAsync().AnyAsync());
        Time.Advance(2 * Hour);

        await SetAsync(queue, Replay(1), "acknowledged", "m", AtOnce);
        await SetAsync(queue, Replay(2), "cancelled", "m", KvSchedule.At(Noon + Hour));

        await ExpectNothingAsync(queue);
        Assert.Empty(await queue.ListAsync().ToListAsync());
    }

    [Fact]
    public async Task A_replay_neither_cancels_nor_replaces_what_a_later_event_has_set()
    {
        var queue = new KvReminders(System, "q", Options);
        await SetAsync(queue, Event(3), "a", "later", KvSchedule.After(Hour));
        var before = await queue.FindAsync("a");

        await SetAsync(queue, Replay(1), "a", "earlier", AtOnce);
        await HandleAsync(Replay(2), transaction => queue.CancelInAsync(transaction, "a"));

        Assert.Equal(before, await queue.FindAsync("a"));
    }

    [Fact]
    public async Task A_replay_corrects_the_reminder_of_its_event_and_keeps_the_ID()
    {
        var queue = new KvReminders(System, "q", Options);
        await SetAsync(queue, Event(1), "a", "wrong", KvSchedule.At(Noon + Hour));
        var before = (await queue.FindAsync("a"))!;

        await SetAsync(queue, Replay(1), "a", "right", KvSchedule.At(Noon + (3 * Hour)));

        Assert.Equal(before with { Message = "right", DueAt = Noon + (3 * Hour) }, await queue.FindAsync("a"));
    }

    [Fact]
    public async Task The_ID_depends_on_the_queue_the_name_and_the_event_but_not_on_when_it_is_handled()
    {
        var first = await IdAsync("q", "a", 1);
        Time.Advance(Hour);

        string[] others = [await IdAsync("other", "a", 1), await IdAsync("q", "b", 1), await IdAsync("q", "a", 2)];

        Assert.Equal(first, await IdAsync("q", "a", 1));
        Assert.Equal(4, others.Append(first).Distinct().Count());

        async Task<string> IdAsync(string queueName, string name, long number)
        {
            var queue = new KvReminders(System, queueName, Options);
            await SetAsync(queue, Event(number), name, "m", KvSchedule.After(Hour));
            return (await queue.FindAsync(name))!.OccurrenceId;
        }
    }

    private static HandledEvent Event(long number) => new("order", number, Noon.UtcTicks, IsReplay: false);

    private static HandledEvent Replay(long number) => Event(number) with { IsReplay = true };

    private Task SetAsync(KvReminders queue, HandledEvent cause, string name, string message, KvSchedule schedule) =>
        HandleAsync(cause, transaction => queue.SetInAsync(transaction, name, message, schedule));

    private Task HandleAsync(HandledEvent cause, Func<KvTransaction, Task> handler) =>
        Store.TransactAsync(transaction =>
        {
            transaction.Event = cause;
            return handler(transaction);
        });
}
