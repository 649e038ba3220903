using ShardedKv.Testing.Journals;

namespace ShardedKv.Persistence.Tests.Repairs;

[Trait("Category", "Long"), Collection(nameof(RepairedNode))]
public sealed class JobRepairTests(RepairedNode node)
{
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(1);

    [Fact]
    public async Task A_stopped_projection_is_shown_skipped_rebuilt_and_deleted()
    {
        await using var application = node.Application("stuck");
        var (entity, poison) = (new JournalDriver(application.System, "a"), "e-2");
        await entity.Write(entity.Events(1, 3));
        var projections = ShardedKvPersistence.Get(application.System).Projections;
        projections.Start(new("count", null, async (envelope, transaction) => transaction.Put(
            "count/n",
            envelope.Event.Equals(poison)
                ? throw new InvalidOperationException("outer", new FormatException("the \u001b cause"))
                : await transaction.GetAsync<int>("count/n") + 1))
        { ReadModelPrefix = "count/" });
        await DoubleSpec.UntilAsync(async () => (await projections.GetStatusAsync("count")).FailedOffset == 2);

        var shown = await SkvAsync(0, "show");
        Assert.Matches(@"(?s)FormatException: the \\x1b cause.* at .*event 2 of a, offset 2.*e-2.*skip count 2 --journal stuck", shown);
        Assert.Contains("at offset 2, and not", await SkvAsync(3, "skip", "1", "--yes"), StringComparison.Ordinal);
        await SkvAsync(0, "skip", "2", "--yes");
        Assert.Equal(2, await CountAsync());
        Assert.Matches("Skipped at .*event 2 of a", await SkvAsync(0, "show"));

        poison = "none";
        Assert.Contains("under the prefix 'count/'", await SkvAsync(0, "rebuild", "--yes"), StringComparison.Ordinal);
        Assert.Equal(3, await CountAsync());
        Assert.Contains("A member still has", await SkvAsync(3, "delete", "--yes"), StringComparison.Ordinal);
        await SkvAsync(0, "rebuild", "--yes");
        var seen = $"{(await node.GetAsync("projection?name=count&journal=stuck"))["revision"]}";
        await projections.WaitForRebuildAsync("count", Patience);
        await SkvAsync(0, "pause", "--revision", seen);
        Assert.Contains("has changed", await SkvAsync(3, "resume", "--revision", seen), StringComparison.Ordinal);
        Assert.True((await projections.GetStatusAsync("count")).IsPaused);
        await SkvAsync(0, "resume");
        Assert.False((await projections.GetStatusAsync("count")).IsPaused);
        await SkvAsync(0, "pause");
        await SkvAsync(0, "delete", "--read-model", "--yes");
        await SkvAsync(1, "show");
        Assert.Equal(0, await node.Client.GetAsync<int>("count/n"));

        Task<string> SkvAsync(int code, string verb, params string[] rest) =>
            node.SkvAsync(code, ["projection", verb, "count", .. rest, "--journal", "stuck"]);

        async Task<int> CountAsync()
        {
            await projections.WaitForRebuildAsync("count", Patience);
            return await node.Client.GetAsync<int>("count/n");
        }
    }

    [Fact]
    public async Task A_reminder_is_found_read_run_retried_and_cancelled()
    {
        await using var application = node.Application("unused");
        var receiver = new Probe(application.System);
        var queue = new KvReminders(
            application.System, "mail",
            new() { Store = node.Client, AttemptsMax = 1, AckTimeout = TimeSpan.FromSeconds(0.2) });
        await queue.SetAsync("once/a b", "hello", KvSchedule.After(TimeSpan.FromDays(1)));
        await queue.SetAsync("daily", "again", KvSchedule.Every(TimeSpan.FromDays(1), TimeSpan.FromHours(5)));
        var next = (await queue.FindAsync("daily"))!;
        queue.Start(receiver.Ref);

        Assert.Matches("(?s)^(?!.*daily).*once/a b", await node.SkvAsync(0, "reminders", "--name", "once/a "));
        Assert.Contains(
            "hello", await node.SkvAsync(0, "reminder", "show", "mail", "once/a b"), StringComparison.Ordinal);
        await node.SkvAsync(0, "reminder", "run", "mail", "once/a b", "--yes");
        await receiver.Expect("hello");
        await DoubleSpec.UntilAsync(async () => await queue.ListFailedAsync().AnyAsync());
        await node.SkvAsync(3, "reminder", "retry", "mail", "--revision", "2");
        await node.SkvAsync(3, "reminder", "retry", "mail", "--name", "once/a b", "--revision", "1");
        await node.SkvAsync(0, "reminder", "retry", "mail", "--revision", "1");
        await receiver.Expect("hello");

        await node.SkvAsync(1, "reminder", "pause", "post");
        await node.SkvAsync(0, "reminder", "pause", "mail");
        await node.SkvAsync(0, "reminder", "run", "mail", "daily", "--yes");
        Assert.True(await queue.IsPausedAsync());
        await node.SkvAsync(0, "reminder", "resume", "mail");
        await receiver.Expect("again");
        await DoubleSpec.UntilAsync(async () => (await queue.FindAsync("daily"))?.OccurrenceId == next.OccurrenceId);
        Assert.Contains("It repeats", await node.SkvAsync(0, "reminder", "cancel", "mail", "daily", "--yes"),
            StringComparison.Ordinal);
        await node.SkvAsync(1, "reminder", "show", "mail", "daily");
    }
}
