using Akka.Persistence.Journal;
using Akka.Persistence.Query;
using Akka.Streams.Dsl;
using Google.Protobuf;
using ShardedKv.Core.Requests;
using ShardedKv.Persistence.Formats;
using ShardedKv.Persistence.Projections;
using ShardedKv.Testing.Journals;

namespace ShardedKv.Persistence.Tests;

/// <summary>A projection gets the events that actors delete, or says that it has not.</summary>
public sealed class KeptEventTests : ProjectionSpec
{
    private const string Quick = "akka.persistence.sharded-kv.index-cleaning-interval = 100ms\n";
    private const string ForRebuilds = "akka.persistence.sharded-kv.keep-deleted-events = on\n";

    private static readonly JournalKeys Keys = new("default", 16);

    [Fact]
    public async Task Actors_that_delete_after_each_snapshot_lose_no_event()
    {
        string[] ids = [.. Enumerable.Range(0, 10).Select(id => $"p{id}")];
        Start(Quick);
        Projections.Start(Log(slices: 2));

        await Task.WhenAll(ids.Select(async id =>
        {
            for (var last = 10; last <= 50; last += 10)
            {
                await WriteAsync(id, last - 9, last);
                await DeleteAsync(id, last);
            }
        }));

        Assert.Null((await CaughtUpAsync()).Warning);
        Assert.All(await Task.WhenAll(ids.Select(LogOfAsync)), log => Assert.Equal(Numbers(50), log));
    }

    [Theory, InlineData(10), InlineData(200_000)]
    public async Task Only_projections_see_kept_events_and_they_go_afterwards(int length)
    {
        var journal = new JournalDriver(Start(Quick), "p");
        await StartPausedAsync();
        await journal.WriteTogether(
            [.. journal.Events(1, 5).Select(one => one.WithPayload(new Tagged(new string('e', length), ["t"])))]);

        await journal.Delete(2);
        await journal.Delete(4);

        Assert.Equal([5], (await journal.Replay()).Events.Select(one => one.SequenceNr));
        Assert.Equal(5, Assert.Single(await AllOf(Queries.CurrentEventsByTag("t", Offset.NoOffset()))).SequenceNr);
        Assert.Single(await AllOf(Queries.CurrentEventsByPersistenceId("p", 0, long.MaxValue)));
        await journal.Delete(5);
        await Projections.ResumeAsync("log");
        Assert.Equal((null, Numbers(5)), ((await CaughtUpAsync()).Warning, await LogOfAsync("p")));
        await UntilAsync(async () => await KeptRowsAsync() == 0);
        Assert.InRange((await ReservedRowsAsync(Store)).Sum(row => row.Value.Length), 1, 2_000);
    }

    [Theory, InlineData(""), InlineData(ForRebuilds)]
    public async Task A_rebuild_gets_deleted_events_or_reports_the_gap(string setting)
    {
        Start(Quick + setting);
        Projections.Start(Log());
        await WriteAsync("p", 1, 2);
        await WriteAsync("p", 3, 3);
        await DeleteAsync("p", 2);
        await CaughtUpAsync();
        await UntilAsync(async () => setting == ForRebuilds || await PointersAsync() == 1);

        // A member without the setting does not undo it.
        Start(Quick);
        await Projections.RebuildAsync("log");

        var hasGap = (await CaughtUpAsync()).Warning is not null;
        Assert.Equal(setting == ForRebuilds ? (false, "1,2,3,") : (true, "3,"), (hasGap, await LogOfAsync("p")));
        await Projections.DismissWarningAsync("log");
        await WriteAsync("p", 4, 4);
        Assert.Null((await CaughtUpAsync()).Warning);
    }

    [Fact]
    public async Task A_projection_that_begins_after_events_are_gone_reports_only_its_own_gap()
    {
        await WriteAsync("p", 1, 3);
        await DeleteAsync("p", 2);

        Projections.Start(Log());
        Projections.Start(KvProjection.AtLeastOnce("other", "other", (_, _) => Task.CompletedTask));

        Assert.Contains("offset 1 to 2", (await CaughtUpAsync()).Warning, StringComparison.Ordinal);
        await Projections.WaitAsync("other", Patience);
        Assert.Null((await Projections.GetStatusAsync("other")).Warning);
    }

    [Fact]
    public async Task Beyond_the_limit_the_oldest_go_and_the_gap_is_reported()
    {
        Start("akka.persistence.sharded-kv.kept-size-max = 1KiB");
        await StartPausedAsync();
        for (var number = 1; number <= 30; number++)
        {
            await WriteAsync("p", number, number);
            await DeleteAsync("p", number);
        }

        await Projections.ResumeAsync("log");

        Assert.NotNull((await CaughtUpAsync()).Warning);
        Assert.InRange(await KeptRowsAsync(), 2, 15);
        Assert.EndsWith(await LogOfAsync("p"), Numbers(30), StringComparison.Ordinal);
    }

    [Fact]
    public async Task On_a_full_disk_they_go_and_the_deletion_succeeds()
    {
        await StartPausedAsync();
        await WriteAsync("p", 1, 1);
        await DeleteAsync("p", 1);
        await WriteAsync("p", 2, 2);
        var counter = Keys.Of("p").Partition.KeptBytes;
        Store.AnswerNext(
            new ReadOnly("the disk is full"),
            request => request is Transaction commit && commit.Then.Any(write => write.Key == counter));

        await DeleteAsync("p", 2);

        Assert.Equal((0, 0), (Store.PlannedAnswers, await KeptRowsAsync()));
        await Projections.ResumeAsync("log");
        Assert.Contains("offset 1 to 2", (await CaughtUpAsync()).Warning, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_erasure_does_not_wait_for_a_projection()
    {
        Start(ForRebuilds);
        await StartPausedAsync();
        await WriteAsync("secret", 1, 3);
        await DeleteAsync("secret", 2);

        await Queries.EraseAsync(["secret"]);

        Assert.DoesNotContain(
            await ReservedRowsAsync(Store),
            row => row.Key.Span.IndexOf("secret"u8) >= 0 || row.Value.Span.IndexOf("secret"u8) >= 0);
        Assert.NotNull((await Projections.GetStatusAsync("log")).Warning);
        await Projections.DismissWarningAsync("log");
        await Projections.ResumeAsync("log");
        Assert.Equal((null, null), ((await CaughtUpAsync()).Warning, await LogOfAsync("secret")));
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task Stored_progress_that_has_read_no_kept_events_is_a_gap_if_events_were_kept(bool wereKept)
    {
        var first = Start(ForRebuilds);
        await StartPausedAsync();
        await WriteAsync("p", 1, 2);
        await (wereKept ? DeleteAsync("p", 2) : Task.CompletedTask);
        await first.Terminate();
        var slice = new ProjectionKeys("default", "log").Slice(0);
        await Store.AskAsync(new Transaction([], [new Put(slice, new SliceRow { Offset = 2 }.ToByteArray())], []));
        Start();
        Assert.Equal(wereKept, (await Projections.GetStatusAsync("log")).Warning is not null);

        Projections.Start(Log());
        await UntilAsync(async () =>
            await Store.AskAsync(new Get(slice)) is Found found && ProjectionRows.SliceIn(found).ReadsKeptEvents);
        await WriteAsync("p", 3, 3);
        await DeleteAsync("p", 3);
        await Projections.ResumeAsync("log");

        Assert.Equal(wereKept, (await CaughtUpAsync()).Warning is not null);
    }

    [Fact]
    public async Task A_live_query_of_an_ID_fails_instead_of_skipping_the_events_after_its_erasure()
    {
        await WriteAsync("p", 1, 3);
        var seen = 0;
        var query = Queries.EventsByPersistenceId("p", 0, long.MaxValue).RunForeach(_ => seen++, System);
        await UntilAsync(() => Task.FromResult(Volatile.Read(ref seen) == 3));

        await Queries.EraseAsync(["p"]);

        await Assert.ThrowsAsync<KvPersistenceException>(() => query.WaitAsync(Patience));
    }

    private async Task StartPausedAsync()
    {
        Projections.Start(Log());
        await Projections.PauseAsync("log");
    }

    private Task DeleteAsync(string id, int to) => new JournalDriver(System, id).Delete(to);

    private ValueTask<int> KeptRowsAsync() => Store.ScanAsync(new Scan(Keys.Of("p").Partition.KeptRows)).CountAsync();

    private ValueTask<int> PointersAsync() => Store.ScanAsync(new Scan(Keys.Index.Tagged("t").All))
        .SelectMany(page => IndexPage.Parser.ParseFrom(page.Value.Span).Pointers).CountAsync();
}
