using Akka.Actor;
using Akka.Persistence;
using Akka.Persistence.Journal;
using Akka.Persistence.Query;
using Akka.Streams.Dsl;
using ShardedKv.Core.Objects;
using ShardedKv.Core.Requests;
using ShardedKv.Testing.Journals;
using ShardedKv.TestKit;

namespace ShardedKv.Persistence.Tests;

public sealed class ErasureTests : DoubleSpec
{
    [Theory, InlineData(0), InlineData(1), InlineData(3), InlineData(4), InlineData(5)]
    public async Task No_row_keeps_the_ID_its_tags_or_its_data_also_after_an_interruption(int failingStep)
    {
        var (gone, kept) = (new JournalDriver(System, "secret-id"), new JournalDriver(System, "kept"));
        for (var number = 1; number <= 3; number++)
        {
            await gone.Write(gone.Event(number, new Tagged("secret-event", ["shared", "secret-tag"])));
            await kept.Write(kept.Event(number, new Tagged("event", ["shared"])));
        }

        Assert.IsType<SaveSnapshotSuccess>(await SaveAsync("secret-id", 2));
        Assert.IsType<SaveSnapshotSuccess>(await SaveAsync("secret-snapshot", 9));
        if (failingStep > 0)
        {
            var caller = new AsyncLocal<bool> { Value = true };
            Store.AnswerNext(
                new Rejected(RejectReason.Forbidden, "no"),
                request => caller.Value && request is Transaction { If.IsEmpty: false } && --failingStep == 0);
            await Assert.ThrowsAsync<KvPersistenceException>(() => Queries.EraseAsync(["secret-id"]));
        }

        await Queries.EraseAsync(["secret-id", "secret-snapshot", "secret-unknown"]);

        Assert.DoesNotContain(
            await ReservedRowsAsync(Store),
            row => row.Key.Span.IndexOf("secret"u8) >= 0 || row.Value.Span.IndexOf("secret"u8) >= 0);
        Assert.Equal(["kept"], await AllOf(Queries.CurrentPersistenceIds()));
        Assert.Equal(3, (await AllOf(Queries.CurrentEventsByTag("shared", Offset.NoOffset()))).Length);
    }

    [Fact]
    public async Task No_part_of_a_large_event_or_snapshot_outlasts_the_hour_that_its_readers_get()
    {
        var time = new SetClock(DateTimeOffset.UtcNow);
        var store = new KvTestRegion(time);
        Start(store: store);
        var (journal, large) = (new JournalDriver(System, "a"), string.Concat(Enumerable.Repeat("secret", 500_000)));
        await journal.Write(journal.Event(1, large));
        Assert.IsType<SaveSnapshotSuccess>(
            await Snapshots.Ask(new SaveSnapshot(new SnapshotMetadata("a", 1, DateTime.UtcNow), large), Patience));
        Assert.True((await ReservedRowsAsync(store)).Sum(row => row.Value.Length) > 2 * large.Length);

        await Queries.EraseAsync(["a"]);
        await ObjectCleaner.RunAsync(store, default);
        time.Advance(TimeSpan.FromMinutes(61));
        await ObjectCleaner.RunAsync(store, default);

        Assert.DoesNotContain(await ReservedRowsAsync(store), row => row.Value.Span.IndexOf("secret"u8) >= 0);
    }

    [Fact]
    public async Task An_actor_that_outlives_its_erasure_is_refused_and_a_new_one_begins_at_one()
    {
        var old = new JournalDriver(System, "a");
        await old.Write(old.Events(1, 2));
        await Queries.EraseAsync(["a"]);

        var refusal = (await old.Send(new AtomicWrite(old.Event(3)))).OfType<WriteMessageFailure>().Single();
        Assert.Contains("was erased", refusal.Cause.Message, StringComparison.Ordinal);
        Assert.IsType<SaveSnapshotFailure>(await SaveAsync("a", 2));

        var fresh = new JournalDriver(Start(), "a");
        await fresh.ExpectEvents([], highest: 0);
        await fresh.Write(fresh.Event(1));
        Assert.IsType<SaveSnapshotFailure>(await SaveAsync("a", 2));
        Assert.IsType<DeleteMessagesFailure>(
            await old.Journal.Ask<object>(asker => new DeleteMessagesTo("a", 2, asker), Patience, default));
        await fresh.Write(fresh.Event(2));
        await fresh.Write(fresh.Event(3));
        Assert.Equal(["a"], await AllOf(Queries.CurrentPersistenceIds()));
        var numbers = await AllOf(Queries.CurrentAllEvents(Offset.NoOffset()).Select(one => one.SequenceNr));
        Assert.Equal([1, 2, 3], numbers);
    }

    [Fact]
    public async Task A_projection_forgets_the_error_that_names_an_erased_ID()
    {
        var journal = new JournalDriver(System, "a");
        await journal.Write(journal.Event(1));
        Queries.Projections.Start(new KvProjection("p", null, (_, _) => throw new FormatException()));
        await UntilAsync(async () => (await Queries.Projections.GetStatusAsync("p")).Error is not null);

        await Queries.EraseAsync(["a"]);

        await UntilAsync(async () => (await Queries.Projections.GetStatusAsync("p")).Error is null);
    }

    private Task<object> SaveAsync(string id, long number) =>
        Snapshots.Ask(new SaveSnapshot(new SnapshotMetadata(id, number, DateTime.UtcNow), "secret-state"), Patience);
}
