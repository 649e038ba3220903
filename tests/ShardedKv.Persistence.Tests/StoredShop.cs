using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Persistence.Journal;
using Akka.Persistence.Query;
using ShardedKv.Actors;
using ShardedKv.Testing.Journals;

namespace ShardedKv.Persistence.Tests;

/// <summary>
/// The reminders, projections and collection that a shop leaves in a fixture of <see cref="StoredJobsTests"/>, and
/// what must become of them.
/// </summary>
internal sealed class StoredShop(ActorSystem system)
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan Day = TimeSpan.FromDays(1);
    private static readonly DateTimeOffset Noon = new(2020, 1, 1, 12, 0, 0, TimeSpan.Zero);
    private static readonly string[] Orders = ["order-1", "order-2", "order-3", "order-4"];

    private static readonly KvIndex<Invoice, string> ByCustomer = new("customer", invoice => invoice.Customer);
    private static readonly KvIndex<Invoice, int> ByNumber = new("number", one => one.Number) { IsUnique = true };
    private static readonly KvCollection<Invoice> Invoices = new("invoices", ByCustomer, ByNumber);

    private readonly ReminderInbox _inbox = new("orders");
    private readonly ConcurrentQueue<string> _mails = new();

    private KvStore Store => ShardedKvExtension.Get(system).Store.WithTimeout(Patience);

    private KvProjections Projections => ShardedKvPersistence.Get(system).Projections;

    public async Task WriteAsync()
    {
        await WriteRemindersAsync();

        await Invoices.PutAsync(Store, "a", new Invoice("dave", 1001));
        await Invoices.PutAsync(Store, "b", new Invoice("dave", 1000));
        await Invoices.PutAsync(Store, "c", new Invoice("dave", 1003));
        await Invoices.PutAsync(Store, "deleted", new Invoice("erin", 1004));
        await Invoices.PutAsync(Store, "b", new Invoice("erin", 1002));
        await Invoices.DeleteAsync(Store, "deleted");

        await PersistAsync(1, "orders");
        await PersistAsync(2, "other");
        await PersistAsync(3, "orders");
        StartProjections();
        await Projections.WaitAsync("sales", Patience);
        await Projections.WaitAsync("mail", Patience);
        await Projections.PauseAsync("mail");
    }

    /// <summary>Call it in a system that runs no projection, so that these events stay behind their offsets.</summary>
    public Task WriteUnhandledEventsAsync() => PersistAsync(4, "orders");

    public async Task CheckAsync()
    {
        await CheckRemindersAsync();
        await CheckProjectionsAsync();
        await CheckCollectionAsync();
    }

    private static async Task UntilAsync(Func<Task<bool>> holds)
    {
        using var patience = new CancellationTokenSource(Patience);
        while (!await holds())
        {
            await Task.Delay(20, patience.Token);
        }
    }

    private static string TextOf(KvReminder one) =>
        $"{one.Name}|{one.Message}|{one.DueAt:u}|{one.Repeats}|{one.Failures}|{one.Error}";

    private async Task WriteRemindersAsync()
    {
        var time = new SetClock(Noon);
        var queue = _inbox.Start(system, new() { AttemptsMax = 2, AckTimeout = Patience, Time = time });
        await queue.SetAsync("once", new Invoice("dave", 1001), KvSchedule.After(Day));
        await queue.SetAsync("daily", "count", KvSchedule.Every(Day, firstAfter: 2 * Day));
        await queue.SetAsync("monthly", "charge", KvSchedule.Cron("0 9 1 * *", "Europe/Berlin"));
        await queue.SetAsync("distant", "renew", KvSchedule.At(Noon.AddYears(1)));
        await queue.SetAsync("cancelled", "nudge", KvSchedule.After(Day));
        await queue.CancelAsync("cancelled");

        await FailOnceAsync("failed");
        time.Advance(TimeSpan.FromMinutes(1));
        await _inbox.AnswerAsync(new FormatException("still no card"));
        await UntilAsync(async () => await queue.ListFailedAsync().AnyAsync());
        await FailOnceAsync("retrying");

        // Receivers recognize a repeat by these random IDs, so a later version must compute the same ones.
        await foreach (var reminder in queue.ListAsync().Concat(queue.ListFailedAsync()))
        {
            await Store.PutAsync($"occurrence/{reminder.Name}", reminder.OccurrenceId);
        }

        async Task FailOnceAsync(string name)
        {
            await queue.SetAsync(name, "pay", KvSchedule.At(Noon));
            await _inbox.AnswerAsync(new FormatException("no card"));
            await UntilAsync(async () => await queue.FindAsync(name) is { Failures: 1 });
        }
    }

    private async Task CheckRemindersAsync()
    {
        string[] waiting =
        [
            "daily|count|2020-01-03 12:00:00Z|every 1.00:00:00|0|",
            "distant|renew|2021-01-01 12:00:00Z||0|",
            "monthly|charge|2020-02-01 08:00:00Z|0 9 1 * * (Europe/Berlin)|0|",
            "once|Invoice { Customer = dave, Number = 1001 }|2020-01-02 12:00:00Z||0|",
            "retrying|pay|2020-01-01 12:00:00Z||1|FormatException: no card",
        ];
        var queue = new KvReminders(system, "orders");
        Assert.Equal(waiting, await queue.ListAsync().Select(TextOf).ToArrayAsync());
        Assert.Equal(
            "failed|pay|2020-01-01 12:00:00Z||2|FormatException: still no card",
            TextOf(await queue.ListFailedAsync().SingleAsync()));

        queue = _inbox.Start(system, new() { AckTimeout = Patience, Time = new SetClock(Noon + (40.5 * Day)) });
        KvReminder[] due = [await NextAsync(), await NextAsync(), await NextAsync(), await NextAsync()];
        Assert.Equal(waiting.Except([waiting[1]]), due.Select(TextOf).Order(StringComparer.Ordinal));
        Assert.True(await queue.RetryAsync("failed"));
        Assert.Equivalent(new { Name = "failed", Message = "pay" }, await NextAsync());

        // Those that repeat go on in their own rhythm, and the others are gone.
        await UntilAsync(async () => await queue.ListAsync().AllAsync(one => one.DueAt > Noon + (40 * Day)));
        Assert.Equal(
            ["daily 2020-02-11 12:00:00Z", "distant 2021-01-01 12:00:00Z", "monthly 2020-03-01 08:00:00Z"],
            await queue.ListAsync().Select(one => $"{one.Name} {one.DueAt:u}").ToListAsync());
        Assert.Empty(await queue.ListFailedAsync().ToListAsync());
        Assert.Equal(0, _inbox.Count);

        async Task<KvReminder> NextAsync()
        {
            var reminder = await _inbox.AnswerAsync();
            Assert.Equal(await Store.GetAsync<string>($"occurrence/{reminder.Name}"), reminder.OccurrenceId);
            return reminder;
        }
    }

    private async Task CheckProjectionsAsync()
    {
        Assert.Equivalent(new { Offset = 12L, IsPaused = false }, await Projections.GetStatusAsync("sales"));
        Assert.Equivalent(new { Offset = 12L, IsPaused = true }, await Projections.GetStatusAsync("mail"));
        await SalesAreAsync("1,3,");

        await PersistAsync(5, "orders");
        StartProjections();
        await Projections.WaitAsync("sales", Patience);
        await SalesAreAsync("1,3,4,5,");

        Assert.Empty(_mails);
        await Projections.ResumeAsync("mail");
        await Projections.WaitAsync("mail", Patience);

        // A handler with outside effects may get an event twice, but none from before its stored offset.
        Assert.Equal([.. Orders.Select(id => $"{id} 4"), .. Orders.Select(id => $"{id} 5")], _mails.Distinct());

        Task SalesAreAsync(string numbers) =>
            Assert.AllAsync(Orders, async id => Assert.Equal(numbers, await Store.GetAsync<string>($"sales/{id}")));
    }

    private async Task CheckCollectionAsync()
    {
        Assert.Equal(
            [("a", new Invoice("dave", 1001)), ("b", new Invoice("erin", 1002)), ("c", new Invoice("dave", 1003))],
            await Invoices.ListAsync(Store).Select(one => (one.Key, one.Value)).ToListAsync());
        Assert.Equal([new("customer", true), new("number", true)], await Invoices.GetIndexesAsync(Store));
        Assert.Equal("a c", await IdsAsync(ByCustomer.Is("dave")));
        Assert.Equal("c b", await IdsAsync(ByNumber.AtLeast(1002).Descending()));
        var conflict = await Assert.ThrowsAsync<KvIndexException>(
            () => Invoices.PutAsync(Store, "d", new Invoice("fay", 1002)));
        Assert.Equal(("number", "b"), (conflict.Index, conflict.ConflictingId));

        // A change or a delete frees a number, whichever version has made it.
        await Invoices.PutAsync(Store, "a", new Invoice("erin", 1000));
        await Invoices.DeleteAsync(Store, "c");
        await Invoices.PutAsync(Store, "d", new Invoice("dave", 1004));
        await Invoices.PutAsync(Store, "e", new Invoice("dave", 1003));
        await Invoices.PutAsync(Store, "f", new Invoice("fay", 1001));
        Assert.Equal("a f b e d", await IdsAsync(ByNumber.All()));
        Assert.Equal("a b", await IdsAsync(ByCustomer.Is("erin")));

        async Task<string> IdsAsync(KvQuery<Invoice> query) =>
            string.Join(' ', await Invoices.FindAsync(Store, query).Select(one => one.Key).ToListAsync());
    }

    private async Task PersistAsync(int number, string tag)
    {
        foreach (var journal in Orders.Select(id => new JournalDriver(system, id)))
        {
            await journal.Write(journal.Event(number, new Tagged($"e-{number}", [tag])));
        }
    }

    private void StartProjections()
    {
        Projections.Start(new("sales", "orders", AppendAsync) { ReadModelPrefix = "sales/", Slices = 2 });
        Projections.Start(KvProjection.AtLeastOnce("mail", "orders", (envelope, _) =>
        {
            _mails.Enqueue($"{envelope.PersistenceId} {envelope.SequenceNr}");
            return Task.CompletedTask;
        }));

        static async Task AppendAsync(EventEnvelope envelope, KvTransaction transaction)
        {
            var key = $"sales/{envelope.PersistenceId}";
            transaction.Put(key, $"{await transaction.GetAsync<string>(key)}{envelope.SequenceNr},");
        }
    }

    /// <summary>A stored reminder names this type, so do not rename or move it.</summary>
    internal sealed record Invoice(string Customer, int Number);
}
