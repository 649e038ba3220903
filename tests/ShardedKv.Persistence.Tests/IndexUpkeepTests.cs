using System.Diagnostics;
using Akka.Actor;
using Akka.Persistence;
using Akka.Persistence.Journal;
using Akka.Persistence.Query;
using Akka.Streams.Dsl;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Persistence.Access;
using ShardedKv.Persistence.Formats;
using ShardedKv.Persistence.Index;
using ShardedKv.Testing.Journals;

namespace ShardedKv.Persistence.Tests;

public sealed class IndexUpkeepTests : DoubleSpec
{
    private static readonly JournalKeys Keys = new("default", 16);

    [Fact]
    public async Task The_index_forgets_deleted_events_and_keeps_the_offsets_of_the_others()
    {
        var journal = new JournalDriver(Start("akka.persistence.sharded-kv.index-cleaning-interval = 100ms"), "a");
        await journal.Write(journal.Event(1, new Tagged("secret", ["gone"])));
        await journal.Write(journal.Event(2, new Tagged("kept", ["kept"])));
        Assert.Equal(2, (await AllOf(Queries.CurrentAllEvents(Offset.NoOffset()))).Length);
        Assert.NotEmpty(await RowsAsync(Keys.Index.Tagged("gone").All));

        await journal.Delete(1);

        await UntilAsync(async () => (await RowsAsync(Keys.Index.Tagged("gone").All)).Length == 0);
        Assert.Equal(Offset.Sequence(2), Assert.Single(await AllOf(Queries.CurrentEventsByTag("kept", Offset.NoOffset()))).Offset);
    }

    [Fact]
    public async Task Without_queries_the_index_is_updated_four_times_a_second_at_most()
    {
        var (journal, since) = (new JournalDriver(System, "a"), Stopwatch.StartNew());

        for (var number = 1; number <= 40; number++)
        {
            await journal.Write(journal.Event(number));
            await Task.Delay(20);
        }

        await UntilAsync(async () => (await RowsAsync(Keys.Index.AllEvents.Between(40, 40))).Length == 1);
        Assert.InRange((await RowsAsync(Keys.Index.AllEvents.All)).Length, 1, 2 + (4 * since.Elapsed.TotalSeconds));
    }

    [Fact]
    public async Task A_live_query_in_another_process_ends_the_rest_of_the_index()
    {
        using var end = new CancellationTokenSource();
        var calls = new StoreCalls(Store, Patience, end.Token);
        var pace = new IndexPace(calls, Keys.Index, wanted: TimeSpan.Zero, unwanted: TimeSpan.FromHours(1));
        var (listening, resting) = (pace.ListenAsync(), pace.RestAsync());
        var journal = new JournalDriver(System, "a");
        await journal.Write(journal.Event(1));
        Assert.False(resting.IsCompleted);

        _ = Queries.EventsByTag("rare", Offset.NoOffset()).RunWith(Sink.Ignore<EventEnvelope>(), System);

        await resting.WaitAsync(Patience);
        await pace.RestAsync().WaitAsync(Patience);
        await end.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => listening);
    }

    /// <summary>A backup copies each shard at another instant.</summary>
    [Fact]
    public async Task An_index_that_is_older_than_the_emptied_outboxes_gets_the_missing_events()
    {
        JournalDriver[] journals = [.. Enumerable.Range(0, 5).Select(id => new JournalDriver(System, $"p{id}"))];
        await journals[0].Write(journals[0].Event(1));
        await AllOf(Queries.CurrentPersistenceIds());
        var older = await IndexRowsAsync();
        foreach (var journal in journals)
        {
            await journal.Write([.. journal.Events(journal == journals[0] ? 2 : 1, 3).Select(one => one.WithPayload(new Tagged(one.Payload, ["x"])))]);
        }

        var (events, ids) = (await EventsAsync(), await AllOf(Queries.CurrentPersistenceIds()));
        await RestartWithAsync(older);

        Assert.Equal(events, await EventsAsync());
        Assert.Equal(ids, await AllOf(Queries.CurrentPersistenceIds()));
        Assert.Equal(14, (await AllOf(Queries.CurrentEventsByTag("x", Offset.NoOffset()))).Length);
    }

    [Fact]
    public async Task An_older_index_gets_each_missing_ID_once_even_if_its_first_event_is_not_there()
    {
        var (known, shortened) = (new JournalDriver(System, "known"), new JournalDriver(System, "shortened"));
        await known.Write(known.Event(1));
        await AllOf(Queries.CurrentPersistenceIds());
        var older = await IndexRowsAsync();
        await known.Write(known.Event(2));
        await shortened.Write(shortened.Events(1, 2));
        await shortened.Delete(1);
        await Snapshots.Ask<SaveSnapshotSuccess>(
            new SaveSnapshot(new SnapshotMetadata("only-snapshot", 1, DateTime.UnixEpoch), "state"), Patience);

        await RestartWithAsync(older);

        Assert.Equal(["known", "only-snapshot", "shortened"], (await AllOf(Queries.CurrentPersistenceIds())).Order());
    }

    /// <summary>Waits until the outboxes are empty, and then replaces the index.</summary>
    private async Task RestartWithAsync(ScannedRow[] index)
    {
        await UntilAsync(async () => (await Task.WhenAll(Keys.Partitions.Select(partition => RowsAsync(partition.Outbox)))).All(rows => rows.Length == 0));
        await System.Terminate();
        var calls = new StoreCalls(Store, Patience, CancellationToken.None);
        await calls.CommitAsync([], (await IndexRowsAsync()).Select(row => new Delete(row.Key)));
        await calls.CommitAsync([], index.Select(row => new Put(row.Key, row.Value)));
        Start();
    }

    private Task<(Offset, string, long)[]> EventsAsync() =>
        AllOf(Queries.CurrentAllEvents(Offset.NoOffset()).Select(envelope => (envelope.Offset, envelope.PersistenceId, envelope.SequenceNr)));

    private async Task<ScannedRow[]> IndexRowsAsync() =>
        [.. await RowsAsync(Keys.Index.EventPages), .. await RowsAsync(Keys.Index.Ids.All), .. await RowsAsync(KeyRange.Only(Keys.Index.State))];

    private async Task<ScannedRow[]> RowsAsync(KeyRange range) => [.. Assert.IsType<Scanned>(await Store.AskAsync(new Scan(range))).Rows];
}
