using Akka.Actor;
using Google.Protobuf;
using ShardedKv.Persistence.Formats;
using ShardedKv.Persistence.Reminders;

namespace ShardedKv.Persistence.Tests;

/// <summary>Every occurrence is acknowledged, waiting or listed as failed.</summary>
public sealed class ReminderOccurrenceTests : ReminderSpec
{
    [Fact]
    public async Task Retrying_an_old_occurrence_keeps_the_newer_one_that_is_between_attempts()
    {
        var queue = Inbox.Start(System, Options with { AttemptsMax = 2 });
        await queue.SetAsync("a", "m", Hourly);
        await FailAsync(queue, next => next.Failures == 1);
        Time.Advance(TimeSpan.FromSeconds(1));
        var older = await FailAsync(queue, next => next.DueAt == Noon + Hour);
        Time.Advance(Hour);
        var newer = await FailAsync(queue, next => next.Failures == 1);

        Assert.True(await queue.RetryAsync("a"));

        Assert.Equal(older, (await Inbox.AnswerAsync()).OccurrenceId);
        Time.Advance(TimeSpan.FromSeconds(1));
        Assert.Equal(newer, (await Inbox.AnswerAsync()).OccurrenceId);
        await UntilAsync(async () => await queue.ListAsync().ToListAsync() is [var next] && next.DueAt > Noon + Hour);
    }

    [Fact]
    public async Task Every_failed_occurrence_of_a_series_is_listed_and_retried()
    {
        var queue = Inbox.Start(System, Options with { AttemptsMax = 1 });
        var ids = await FailHoursAsync(queue, 3);

        Assert.Equal(ids, await queue.ListFailedAsync("a").Select(one => one.OccurrenceId).ToListAsync());
        Assert.True(await queue.RetryAsync("a"));

        var again = await Task.WhenAll(ids.Select(_ => Inbox.AnswerAsync()));
        Assert.Equal(ids.Select(id => ("a", id)), again.Select(one => (one.Name, one.OccurrenceId)).Order());
        await UntilAsync(async () => await queue.ListAsync().CountAsync() == 1);
        Assert.Empty(await queue.ListFailedAsync().ToListAsync());
    }

    [Fact]
    public async Task Failed_occurrences_beyond_the_limit_are_counted_and_a_cancellation_leaves_none()
    {
        const int listed = OutcomeWriter.ExtrasMax + 1;
        var queue = Inbox.Start(System, Options with { AttemptsMax = 1 });
        await FailHoursAsync(queue, listed + 2);

        var failed = await queue.ListFailedAsync().ToListAsync();
        Assert.Equal((listed, 2), (failed.Count, failed.Sum(one => one.UnlistedFailures)));
        Assert.True(await queue.RetryAsync("a"));
        Assert.Equal(listed, await queue.ListAsync().CountAsync());
        Assert.True(await queue.CancelAsync("a"));
        Assert.Empty(await ReservedRowsAsync(Store));
    }

    [Theory, InlineData(1), InlineData(20)]
    public async Task A_late_reply_acknowledges_an_occurrence_that_has_failed_or_waits_for_its_retry(int attempts)
    {
        var queue =
            Inbox.Start(System, Options with { AttemptsMax = attempts, AckTimeout = TimeSpan.FromMilliseconds(20) });
        await queue.SetAsync("a", "m", AtOnce);
        var (_, sender) = await Inbox.NextAsync();
        await UntilAsync(async () => await queue.FindAsync("a") is null or { Failures: 1 });

        sender.Tell("done");

        await UntilAsync(async () => await ReservedRowsAsync(Store) is []);
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task A_member_that_lacks_a_time_zone_or_a_class_uses_up_no_attempts(bool lacksClass)
    {
        var queue = new KvReminders(System, "q", Options);
        await queue.SetAsync("a", new Order(1), KvSchedule.Cron("@hourly"));
        var sound = await ChangeRowAsync(row => lacksClass
            ? new(row) { Payload = ByteString.CopyFromUtf8("""{"$type":"Gone.Order, Gone"}""") }
            : new(row) { Repeats = new(row.Repeats) { Zone = "Mars/Base" } });
        Time.Advance(Hour);

        await ExpectNothingAsync(Inbox.Start(System, Options with { AttemptsMax = 1 }));

        Assert.Equivalent(new { Failures = 0, DueAt = Noon + Hour }, await queue.FindAsync("a"));
        await ChangeRowAsync(_ => sound);
        Assert.Equal(new Order(1), (await Inbox.AnswerAsync()).Message);

        Task<ReminderRow> ChangeRowAsync(Func<ReminderRow, ReminderRow> change) =>
            Store.TransactAsync(async transaction =>
            {
                var key = queue.Keys.Waiting("a");
                var row = ReminderRow.Parser.ParseFrom((await transaction.GetAsync(key))!.Value.Span);
                transaction.Write(key, change(row).ToByteArray());
                return row;
            });
    }

    [Fact]
    public async Task A_message_that_loses_a_value_in_its_serializer_is_refused_with_the_place()
    {
        var queue = new KvReminders(System, "q");

        var refusal = await Assert.ThrowsAsync<ArgumentException>(
            () => queue.SetAsync("a", new Basket { Lines = [new Line().Priced(5)] }, AtOnce));

        Assert.Contains("Basket.Lines[].Price differs", refusal.Message, StringComparison.Ordinal);
        await Assert.ThrowsAsync<ArgumentException>(() => queue.SetAsync("a", new Opaque(5), AtOnce));
        Assert.Empty(await ReservedRowsAsync(Store));
    }

    [Fact]
    public async Task A_message_without_Equals_is_accepted_if_its_members_come_back()
    {
        var (queue, cycle) = (new KvReminders(System, "q"), new Basket());
        cycle.Other = cycle;
        object[] messages =
        [
            new Basket { Lines = [new Line(), new Line()] },
            cycle,
            new Basket { Other = new Dictionary<string, int[]> { ["b"] = [1, 2], ["a"] = [] } },
            new Basket { Other = new HashSet<Order> { new(2), new(1) } },
            new Basket { Other = System.DeadLetters },
            new Times(DateTime.Now, DateTimeOffset.Now, Hour, 1.50m, Guid.NewGuid(), new("urn:a"), [1], double.NaN),
            new Cached("a"),
            new byte[] { 1, 2 },
            7,
        ];

        await Assert.AllAsync(messages, message => queue.SetAsync("a", message, AtOnce));
    }

    /// <summary>Fails the next delivery, and waits until the reminder's waiting occurrence shows it.</summary>
    private async Task<string> FailAsync(KvReminders queue, Func<KvReminder, bool> isStored)
    {
        var due = await Inbox.AnswerAsync(new FormatException());
        await UntilAsync(async () => isStored((await queue.FindAsync("a"))!));
        return due.OccurrenceId;
    }

    private async Task<List<string>> FailHoursAsync(KvReminders queue, int count)
    {
        await queue.SetAsync("a", "m", Hourly);
        List<string> ids = [];
        while (ids.Count < count)
        {
            Time.Advance(ids is [] ? TimeSpan.Zero : Hour);
            ids.Add(await FailAsync(queue, next => next.DueAt > Time.GetUtcNow()));
        }

        return ids;
    }

    public sealed record Order(int Id);

    public sealed record Cached(string Text)
    {
        private string? _cache;

        public string Upper => _cache ??= Text.ToUpperInvariant();
    }

    /// <summary>Its only value is private.</summary>
    public sealed class Opaque
    {
        private readonly int _value;

        public Opaque(int secret) => _value = secret;

        public override string ToString() => $"{_value}";
    }

    public sealed record Times(
        DateTime Local, DateTimeOffset At, TimeSpan Span, decimal Sum, Guid Id, Uri Link, IList<int> All, double Part);

    public sealed class Basket
    {
        public IList<Line> Lines { get; init; } = [];

        public object? Other { get; set; }
    }

    public sealed class Line
    {
        private decimal _price;

        public decimal Price => _price;

        public Line Priced(decimal price)
        {
            _price = price;
            return this;
        }
    }
}
