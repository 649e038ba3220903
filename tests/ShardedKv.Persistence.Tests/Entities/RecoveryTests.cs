using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Persistence;
using ShardedKv.Core.Entities;
using ShardedKv.Core.Requests;
using ShardedKv.Testing.Journals;

namespace ShardedKv.Persistence.Tests.Entities;

/// <summary>The requests that an actor needs.</summary>
public sealed class RecoveryTests : DoubleSpec
{
    [Fact]
    public async Task A_recovery_an_event_and_a_snapshot_are_one_request_each()
    {
        var (store, asked) = (new LevelStore(Store), new ConcurrentQueue<string>());
        await new Diary(Start(store: store), "a").WriteAsync("ab*cd");

        // The index reads only what is announced to it, and so names no ID.
        store.After = request =>
        {
            if (request.Type.Subject == Subject.Entities
                || request.Footprint.Any(touch => NamesEntity(touch.Range?.From ?? touch.Key)))
            {
                asked.Enqueue(request.GetType().Name);
            }

            return Task.CompletedTask;
        };
        var woken = new Diary(System, "a");
        Assert.Equal("ab*cd", await woken.ReadAsync());
        await woken.WriteAsync("e*");

        Assert.Equal([nameof(RecoverEntity), nameof(WriteEntities), nameof(WriteEntities)], asked);

        static bool NamesEntity(Core.Keys.Key key) =>
            key.Span.EndsWith("}ha"u8) || key.Span.IndexOf("\0\u0001a"u8) >= 0;
    }

    [Fact]
    public async Task A_recovery_sees_the_write_that_reaches_the_journal_after_the_snapshot_was_read()
    {
        var store = new LevelStore(Store);
        var previous = new JournalDriver(Start(store: store), "a");
        await previous.Write(previous.Event(1, "a"));
        var reads = 0;
        store.After = request =>
            request is RecoverEntity && ++reads == 1 ? previous.Write(previous.Event(2, "b")) : Task.CompletedTask;

        var next = new Diary(System, "a");

        Assert.Equal("ab", await next.ReadAsync());
        await next.WriteAsync("c");
    }

    [Fact]
    public async Task More_events_than_one_reply_has_are_replayed_up_to_the_wanted_number()
    {
        const int Events = (2 * EntityState.RowsMax) + 10;
        var journal = new JournalDriver(System, "a");
        for (var number = 1; number <= Events; number++)
        {
            await journal.Write(journal.Event(number, "e"));
        }

        Assert.Equal(Events, (await new Diary(System, "a").ReadAsync()).Length);
        Assert.Equal(Events - 7, (await new Diary(System, "a", new(default, Events - 7)).ReadAsync()).Length);
        Assert.Equal("eee", await new Diary(System, "a", new(default, long.MaxValue, replayMax: 3)).ReadAsync());
    }

    [Fact]
    public async Task A_snapshot_is_found_by_its_time_behind_more_than_one_request_looks_at()
    {
        var noon = new DateTime(2020, 1, 1, 12, 0, 0, DateTimeKind.Utc);
        var journal = new JournalDriver(System, "a");
        await journal.WriteTogether([.. Enumerable.Range(1, 500).Select(number => journal.Event(number, "e"))]);
        for (var number = 1; number <= 500; number++)
        {
            var save = new SaveSnapshot(new SnapshotMetadata("a", number, noon.AddSeconds(number)), $"{number}");
            await Snapshots.Ask<SaveSnapshotSuccess>(save, Patience);
        }

        var early = new Diary(System, "a", new(new SnapshotSelectionCriteria(long.MaxValue, noon.AddSeconds(20))));

        Assert.Equal($"20*{new string('e', 480)}", await early.ReadAsync());
    }
}
