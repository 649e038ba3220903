using Akka.Actor;
using ShardedKv.Core.Requests;
using ShardedKv.TestKit;

namespace ShardedKv.Persistence.Tests;

public sealed class ReminderTests : ReminderSpec
{
    [Fact]
    public async Task Reminders_come_at_their_times_unless_they_were_replaced_or_cancelled_and_leave_nothing()
    {
        var store = new KvTestRegion(Time);
        var queue = Inbox.Start(Start(store: store));
        foreach (var name in new[] { "kept", "replaced", "cancelled" })
        {
            await queue.SetAsync(name, "old", KvSchedule.After(2 * Hour));
        }

        await queue.SetAsync("replaced", "new", KvSchedule.At(Noon + Hour));
        Assert.Equal((true, false), (await queue.CancelAsync("cancelled"), await queue.CancelAsync("cancelled")));
        Assert.Equal(["old", "new"], await queue.ListAsync().Select(one => one.Message).ToListAsync());
        Time.Advance(Hour - TimeSpan.FromTicks(1));
        await ExpectNothingAsync(queue);

        Time.Advance(TimeSpan.FromTicks(1));
        Assert.Equal("new", (await Inbox.AnswerAsync()).Message);
        Time.Advance(Hour);
        Assert.Equal("kept", (await Inbox.AnswerAsync()).Name);
        await UntilAsync(async () => await ReservedRowsAsync(store) is []);
    }

    [Fact]
    public async Task A_reminder_is_set_and_cancelled_with_the_writes_of_a_transaction_also_under_a_prefix()
    {
        var (queue, view) = (new KvReminders(System, "q"), Store.WithPrefix("shop/"));
        await view.TransactAsync(async transaction =>
        {
            transaction.Put("order", await transaction.GetAsync<int>("order") + 1);
            await queue.SetInAsync(transaction, "a", "first", KvSchedule.After(Hour));
            await queue.SetInAsync(transaction, "a", "second", KvSchedule.After(Hour));
        });
        await Assert.ThrowsAsync<FormatException>(() => view.TransactAsync(async transaction =>
            _ = await queue.CancelInAsync(transaction, "a") ? throw new FormatException() : 0));

        Assert.Equal(["shop/order"], await Store.ScanKeysAsync("").ToListAsync());
        Assert.Equal("second", (await queue.FindAsync("a"))!.Message);
        var rows = await ReservedRowsAsync(Store);
        Assert.Equal(2, rows.Count);
        await Assert.AllAsync(rows, async row => Assert.IsType<Rejected>(await Store.AskAsync(new Delete(row.Key))));
    }

    [Fact]
    public async Task Retries_back_off_and_end_among_the_failed_while_the_next_occurrence_waits()
    {
        var queue = Inbox.Start(System, Options with { AttemptsMax = 3 });
        await queue.SetAsync("a", "m", KvSchedule.Every(Hour, firstAfter: TimeSpan.Zero));
        var id = (await Inbox.AnswerAsync(new Status.Failure(new FormatException()))).OccurrenceId;
        foreach (var failures in new[] { 1, 2 })
        {
            await UntilAsync(async () => (await queue.FindAsync("a"))!.Failures == failures);
            Time.Advance(TimeSpan.FromSeconds(failures - 0.25));
            await ExpectNothingAsync(queue);
            Time.Advance(TimeSpan.FromSeconds(0.25));
            Assert.Equal(id, (await Inbox.AnswerAsync(new FormatException("bad"))).OccurrenceId);
        }

        await UntilAsync(async () => (await queue.FindAsync("a"))!.DueAt == Noon + Hour);
        Assert.Equal("FormatException: bad", (await queue.ListFailedAsync().SingleAsync()).Error);
        Assert.True(await queue.RetryAsync("a"));
        Assert.Equal(id, (await Inbox.AnswerAsync()).OccurrenceId);
        await UntilAsync(async () => (await queue.FindAsync("a"))!.DueAt == Noon + Hour);
        Assert.False(await queue.RetryAsync("a"));
    }

    [Fact]
    public async Task A_silent_receiver_fails_a_reminder_with_the_reason()
    {
        var queue = Inbox.Start(System, new() { AttemptsMax = 1, AckTimeout = TimeSpan.FromMilliseconds(20) });
        await Task.WhenAll(Enumerable.Range(0, 600).Select(name => queue.SetAsync($"{name}", "m", AtOnce)));

        await UntilAsync(async () => await queue.ListFailedAsync().CountAsync() == 600);
        Assert.Contains("did not reply", (await queue.ListFailedAsync().FirstAsync()).Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_burst_does_not_time_out_while_the_receiver_works_through_it()
    {
        var queue = Inbox.Start(System, new() { AttemptsMax = 1, AckTimeout = TimeSpan.FromSeconds(6) });
        await Task.WhenAll(Enumerable.Range(0, 80).Select(name => queue.SetAsync($"{name}", "m", AtOnce)));
        for (var handled = 0; handled < 80; handled++)
        {
            await Task.Delay(100);
            await Inbox.AnswerAsync();
        }

        await UntilAsync(async () => !await queue.ListAsync().AnyAsync());
        Assert.Empty(await queue.ListFailedAsync().ToListAsync());
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task After_an_outage_a_repeating_reminder_fires_once_though_the_program_sets_it_again(bool isCron)
    {
        var schedule = isCron ? KvSchedule.Cron("@hourly") : KvSchedule.Every(Hour);
        var queue = new KvReminders(System, "q", Options);
        await queue.SetAsync("a", "old", schedule);
        Time.Advance(10.5 * Hour);
        await queue.SetAsync("a", "new", schedule);
        Inbox.Start(System, Options);

        var missed = await Inbox.AnswerAsync();
        Assert.Equal(("new", Noon + Hour), (missed.Message, missed.DueAt));
        await UntilAsync(async () => (await queue.FindAsync("a"))!.DueAt == Noon + (11 * Hour));
        Time.Advance(Hour);
        Assert.NotEqual(missed.OccurrenceId, (await Inbox.AnswerAsync()).OccurrenceId);
    }

    [SkippableFact]
    public async Task A_time_that_daylight_saving_skips_fires_when_the_clocks_jump()
    {
        Skip.IfNot(TimeZoneInfo.TryFindSystemTimeZoneById("Europe/Berlin", out _), "This machine lacks the time zone.");
        var queue = new KvReminders(System, "q", Options);
        await queue.SetAsync("a", "m", KvSchedule.Cron(" 0 30\t2 * * *\r\n", "Europe/Berlin"));

        Assert.Equal(Noon + (13 * Hour), (await queue.FindAsync("a"))!.DueAt);
    }

    [Fact]
    public async Task An_acknowledgement_neither_deletes_a_replacement_nor_revives_a_cancelled_reminder()
    {
        var queue = Inbox.Start(System, Options);
        await queue.SetAsync("replaced", "old", AtOnce);
        await queue.SetAsync("cancelled", "m", KvSchedule.Every(Hour, TimeSpan.Zero));
        IActorRef[] senders = [(await Inbox.NextAsync()).Sender, (await Inbox.NextAsync()).Sender];
        await queue.SetAsync("replaced", "new", KvSchedule.After(Hour));
        await queue.CancelAsync("cancelled");
        Array.ForEach(senders, sender => sender.Tell("done"));
        await ExpectNothingAsync(queue);

        Assert.Equal("new", (await queue.ListAsync().SingleAsync()).Message);
    }

    [Fact]
    public async Task A_receiver_can_change_the_message_of_the_next_occurrence()
    {
        var (queue, hourly) = (Inbox.Start(System, Options), KvSchedule.Every(Hour, TimeSpan.Zero));
        await queue.SetAsync("a", "first", hourly);
        var (_, sender) = await Inbox.NextAsync();
        await queue.SetAsync("a", "second", hourly);
        sender.Tell("done");
        await ExpectNothingAsync(queue);

        Assert.Equivalent(new { Message = "second", DueAt = Noon + Hour }, await queue.FindAsync("a"));
    }

    [Fact]
    public async Task Another_member_repeats_what_was_not_acknowledged_and_keeps_to_the_limit()
    {
        var queue = Inbox.Start(System, Options with { ConcurrencyMax = 1 });
        await Task.WhenAll(
            Enumerable.Range(0, 200).Select(name => queue.SetAsync($"{name}", new byte[60_000], AtOnce)));
        var (first, _) = await Inbox.NextAsync();
        await System.Terminate();
        Assert.Equal(0, Inbox.Count);

        Store.LoseNextAnswer(request => request is Transaction);
        Store.AnswerNext(new Compacted());
        Inbox.Start(Start(), Options);
        var all = await Task.WhenAll(Enumerable.Range(0, 200).Select(_ => Inbox.AnswerAsync()));
        Assert.Single(all, due => due.OccurrenceId == first.OccurrenceId);
        await UntilAsync(async () => await ReservedRowsAsync(Store) is []);
    }

    [Fact]
    public async Task Wrong_input_fails_at_the_call_with_the_reason()
    {
        var queue = new KvReminders(System, "q");
        (string Reason, Func<Task> Call)[] calls =
        [
            ("Minutes", () => Task.FromResult(KvSchedule.Cron("61 * * * *"))),
            ("No date", () => Task.FromResult(KvSchedule.Cron("0 0 30 2 *"))),
            ("time zone", () => Task.FromResult(KvSchedule.Cron("@daily", "Mars/Base"))),
            ("interval", () => Task.FromResult(KvSchedule.Every(TimeSpan.Zero))),
            ("AttemptsMax", () => Task.FromResult(Options with { AttemptsMax = 0 })),
            ("1024 bytes", () => queue.SetAsync("", "m", AtOnce)),
            ("limit is 65536", () => queue.SetAsync("a", new byte[65_537], AtOnce)),
            ("Wrap it in a record", () => queue.SetAsync("a", DayOfWeek.Friday, AtOnce)),
            ("cannot be stored", () => queue.SetAsync("a", new MemoryStream(), AtOnce)),
        ];

        await Assert.AllAsync(calls, async one => Assert.Contains(
            one.Reason, (await Assert.ThrowsAnyAsync<ArgumentException>(one.Call)).Message, StringComparison.Ordinal));
        Assert.Empty(await ReservedRowsAsync(Store));
    }
}
