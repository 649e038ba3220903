namespace ShardedKv.Persistence.Tests;

/// <summary>A queue of reminders on the test double, with a clock and a receiver that the test controls.</summary>
public abstract class ReminderSpec : DoubleSpec
{
    protected static readonly DateTimeOffset Noon = new(2030, 3, 30, 12, 0, 0, TimeSpan.Zero);
    protected static readonly TimeSpan Hour = TimeSpan.FromHours(1);
    protected static readonly KvSchedule AtOnce = KvSchedule.After(TimeSpan.Zero);
    protected static readonly KvSchedule Hourly = KvSchedule.Every(Hour, firstAfter: TimeSpan.Zero);

    private protected SetClock Time { get; } = new(Noon);

    private protected ReminderInbox Inbox { get; } = new();

    protected KvReminderOptions Options => new() { Time = Time, AckTimeout = Hour };

    /// <summary>Sends a probe through the queue. Any first attempt that was due before it would come first.</summary>
    protected async Task ExpectNothingAsync(KvReminders queue)
    {
        await queue.SetAsync("~probe", "m", AtOnce);
        Assert.Equal("~probe", (await Inbox.AnswerAsync()).Name);
        await UntilAsync(async () => await queue.FindAsync("~probe") is null);
        Assert.Equal(0, Inbox.Count);
    }
}
