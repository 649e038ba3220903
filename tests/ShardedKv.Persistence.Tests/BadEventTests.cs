using System.Runtime.CompilerServices;
using Akka.Persistence.Journal;
using Akka.Persistence.Query;
using ShardedKv.Testing.Journals;

namespace ShardedKv.Persistence.Tests;

/// <summary>The ways past an event that a projection cannot handle.</summary>
public sealed class BadEventTests : ProjectionSpec
{
    [Fact]
    public async Task A_skipped_event_is_recorded_until_a_rebuild_can_handle_it()
    {
        var isCorrected = false;
        await WriteAsync("p", 1, 3);
        Projections.Start(Log(async (envelope, transaction) =>
        {
            await AppendAsync(envelope, transaction);
            _ = envelope.SequenceNr != 2 || Volatile.Read(ref isCorrected) ? 0 : throw new FormatException("no price");
        }));
        Assert.Equal(2, (await FailureAsync()).FailedOffset);
        await Assert.ThrowsAsync<InvalidOperationException>(() => Projections.SkipAsync("log", 3));

        await Projections.SkipAsync("log", 2);

        Assert.Equal((null, "1,3,"), ((await CaughtUpAsync()).Error, await LogOfAsync("p")));
        var skipped = Assert.Single(await Projections.ListSkippedAsync("log"));
        Assert.Equal(("p", 2, true), (skipped.PersistenceId, skipped.SequenceNr, skipped.Error.Contains("no price")));
        Assert.Equal(("1,3,", 1), await RebuildAsync());
        Volatile.Write(ref isCorrected, true);
        Assert.Equal(("1,2,3,", 0), await RebuildAsync());

        async Task<(string?, int)> RebuildAsync()
        {
            await Projections.RebuildAsync("log");
            await CaughtUpAsync();
            return (await LogOfAsync("p"), (await Projections.ListSkippedAsync("log")).Count);
        }
    }

    [Theory, InlineData(true, "1,2,3,"), InlineData(false, "1,3,")]
    public async Task An_event_that_cannot_be_read_is_skipped_or_handed_over(bool handles, string expected)
    {
        KvUnreadableEvent? unreadable = null;
        var journal = new JournalDriver(System, "p");
        await WriteAsync("p", 1, 1);
        await journal.Write(journal.Event(2, new Tagged(Unreadable.Make(), ["t"])));
        await WriteAsync("p", 3, 3);

        Projections.Start(Log(HandleAsync) with { HandlesUnreadableEvents = handles });
        if (!handles)
        {
            await Projections.SkipAsync("log", (await FailureAsync()).FailedOffset!.Value);
        }

        await CaughtUpAsync();
        Assert.Equal((expected, handles), (await LogOfAsync("p"), unreadable?.Payload.Length > 0));

        Task HandleAsync(EventEnvelope envelope, KvTransaction transaction)
        {
            unreadable ??= envelope.Event as KvUnreadableEvent;
            return AppendAsync(envelope, transaction);
        }
    }

    [Fact]
    public async Task A_handler_that_hangs_is_reported_with_its_event_which_can_be_skipped()
    {
        await WriteAsync("p", 1, 3);
        Projections.Start(Log(HandleAsync) with { HangsAfter = TimeSpan.FromMilliseconds(300) });
        await UntilAsync(async () => (await FailureAsync()).FailedOffset == 2);
        Assert.StartsWith("Event 2 of 'p'", (await FailureAsync()).Error, StringComparison.Ordinal);

        await Projections.SkipAsync("log", 2);

        await CaughtUpAsync();
        Assert.Equal("1,3,", await LogOfAsync("p"));
        await Projections.RebuildAsync("log");
        await CaughtUpAsync();
        Assert.Equal("1,3,", await LogOfAsync("p"));

        static Task HandleAsync(EventEnvelope envelope, KvTransaction transaction) =>
            envelope.SequenceNr == 2 ? new TaskCompletionSource().Task : AppendAsync(envelope, transaction);
    }

    [Theory, InlineData(false, "1 first,2 again,"), InlineData(true, "1 again,2 again,")]
    public async Task A_skipped_event_sets_no_reminder_that_a_later_one_has_cancelled(bool wasHandled, string expected)
    {
        var (fails, reminders) = (!wasHandled, new KvReminders(System, "q"));
        await WriteAsync("p", 1, 2);
        Projections.Start(Log(HandleAsync));
        if (wasHandled)
        {
            await CaughtUpAsync();
            Volatile.Write(ref fails, true);
            await Projections.RebuildAsync("log");
        }

        await Projections.SkipAsync("log", (await FailureAsync()).FailedOffset!.Value);
        await CaughtUpAsync();

        Volatile.Write(ref fails, false);
        await Projections.RebuildAsync("log");

        await CaughtUpAsync();
        Assert.Equal((expected, null), (await LogOfAsync("p"), await reminders.FindAsync("expire")));

        async Task HandleAsync(EventEnvelope envelope, KvTransaction transaction)
        {
            var entry = $"{envelope.SequenceNr} {(envelope.IsReplay() ? "again" : "first")},";
            transaction.Put("log/p", await transaction.GetAsync<string>("log/p") + entry);
            await (envelope.SequenceNr == 2 ? reminders.CancelInAsync(transaction, "expire")
                : Volatile.Read(ref fails) ? throw new FormatException()
                : reminders.SetInAsync(transaction, "expire", "m", KvSchedule.After(TimeSpan.Zero)));
        }
    }

    /// <summary>It can be serialized, but not deserialized, like an event whose class is gone.</summary>
    [KvUnchecked]
    private sealed class Unreadable(int price)
    {
        public int Price { get; } = price < 0 ? price : throw new TypeLoadException("The class is gone.");

        public static Unreadable Make() => (Unreadable)RuntimeHelpers.GetUninitializedObject(typeof(Unreadable));
    }
}
