namespace ShardedKv.Persistence.Tests;

/// <summary>How the reminders of one queue share it, and what an operator can do to all of them.</summary>
public sealed class ReminderQueueTests : ReminderSpec
{
    [Fact]
    public async Task A_first_attempt_goes_before_retries_that_fell_due_earlier()
    {
        var queue = Inbox.Start(System, Options with { ConcurrencyMax = 1 });
        foreach (var name in new[] { "bad1", "bad2", "bad3" })
        {
            await queue.SetAsync(name, "m", AtOnce);
            await Inbox.AnswerAsync(new FormatException());
        }

        await queue.SetAsync("good", "m", KvSchedule.After(TimeSpan.FromSeconds(10)));
        await UntilAsync(async () => await queue.ListAsync("bad").AllAsync(one => one.Failures == 1));
        Time.Advance(Hour);

        var all = await Task.WhenAll(Enumerable.Range(0, 4).Select(_ => Inbox.AnswerAsync()));
        Assert.Equal(["good", "bad1", "bad2", "bad3"], all.Select(one => one.Name));
    }

    [Fact]
    public async Task A_reminder_behind_a_thousand_unanswered_ones_comes_before_any_of_them_times_out()
    {
        var queue = new KvReminders(System, "q");
        await Task.WhenAll(Enumerable.Range(0, 1_000).Select(name => queue.SetAsync($"bad{name}", "m", AtOnce)));
        await queue.SetAsync("good", "m", AtOnce);
        Inbox.Start(System, new() { AckTimeout = TimeSpan.FromSeconds(10) });

        await UntilAsync(async () =>
        {
            while (Inbox.Count > 0)
            {
                if ((await Inbox.NextAsync()).Due.Name == "good")
                {
                    return true;
                }
            }

            return false;
        });

        Assert.True(await queue.ListAsync().AllAsync(one => one.Failures == 0));
    }

    [Fact]
    public async Task A_concurrency_limit_that_the_program_has_set_also_counts_stalled_messages()
    {
        var queue = Inbox.Start(System, Options with { ConcurrencyMax = 1, AckTimeout = TimeSpan.FromSeconds(1) });
        var began = TimeProvider.System.GetTimestamp();
        await Task.WhenAll(queue.SetAsync("a", "m", AtOnce), queue.SetAsync("b", "m", AtOnce));

        await Task.WhenAll(Inbox.NextAsync(), Inbox.NextAsync());

        Assert.InRange(TimeProvider.System.GetElapsedTime(began), TimeSpan.FromSeconds(0.9), Patience);
    }

    [Fact]
    public async Task A_paused_queue_delivers_nothing_until_any_member_resumes_it()
    {
        var queue = Inbox.Start(System, Options);
        await ExpectNothingAsync(queue);
        await queue.PauseAsync();
        await queue.SetAsync("a", "m", AtOnce);
        await Task.Delay(300);
        Assert.Equal((true, 0), (await queue.IsPausedAsync(), Inbox.Count));

        await new KvReminders(Start(), "q", Options).ResumeAsync();

        Assert.Equal("a", (await Inbox.AnswerAsync()).Name);
        await UntilAsync(async () => await ReservedRowsAsync(Store) is []);
    }

    [Fact]
    public async Task Cancelling_by_prefix_deletes_waiting_and_failed_reminders_and_counts_each_once()
    {
        var queue = Inbox.Start(System, Options with { AttemptsMax = 1 });
        await Task.WhenAll(queue.SetAsync("old/once", "m", AtOnce), queue.SetAsync("old/series", "m", Hourly));
        await Task.WhenAll(Inbox.AnswerAsync(new FormatException()), Inbox.AnswerAsync(new FormatException()));
        await UntilAsync(async () => await queue.ListFailedAsync().CountAsync() == 2);
        await Task.WhenAll(Enumerable.Range(0, 1_200).Select(number => $"old/{number}").Append("older")
            .Select(name => queue.SetAsync(name, "m", KvSchedule.After(Hour))));

        Assert.Equal(1_202, await queue.CancelByPrefixAsync("old/"));

        Assert.Equal("older", (await queue.ListAsync().SingleAsync()).Name);
        Assert.Equal(2, (await ReservedRowsAsync(Store)).Count);
    }
}
