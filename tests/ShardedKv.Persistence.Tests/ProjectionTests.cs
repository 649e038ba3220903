using System.Collections.Concurrent;
using Akka.Persistence.Query;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;

namespace ShardedKv.Persistence.Tests;

public sealed class ProjectionTests : ProjectionSpec
{
    [Theory, InlineData(1), InlineData(3)]
    public async Task Each_tagged_event_counts_once_and_in_order_while_members_come_and_go(int slices)
    {
        string[] ids = [.. Enumerable.Range(0, 8).Select(id => $"p{id}")];
        var first = System;
        Projections.Start(Log(slices: slices));
        await Task.WhenAll(ids.Select(id => WriteAsync(id, 1, 5)));
        await Projections.WaitAsync("log", Patience);
        Start();
        Projections.Start(Log(slices: slices));
        Store.LoseNextAnswer(WritesLog);

        await Task.WhenAll([.. ids.Select(id => WriteAsync(id, 6, 9)), first.Terminate()]);
        await WriteAsync("p0", 10, 10, tag: "other");
        await Projections.WaitAsync("log", Patience);

        Assert.All(await Task.WhenAll(ids.Select(LogOfAsync)), log => Assert.Equal(Numbers(9), log));
        Assert.Equal(0, Store.PlannedAnswers);
        Assert.Equal([new KvProjectionStatus { Name = "log", Offset = 72 }], await Projections.ListAsync());
    }

    [Fact]
    public async Task A_failing_event_stops_only_its_projection_until_a_member_can_handle_it()
    {
        await WriteAsync("p", 1, 9);
        Projections.Start(KvProjection.AtLeastOnce("other", null, (_, _) => Task.CompletedTask));
        Projections.Start(Log(async (envelope, transaction) =>
        {
            await AppendAsync(envelope, transaction);
            _ = envelope.SequenceNr < 7 ? 0 : throw new TaskCanceledException("too slow");
        }));

        var status = await FailureAsync();
        await Projections.WaitAsync("other", Patience);

        Assert.Matches("Event 7 of 'p'.*offset 7.*TaskCanceledException: too slow", status.Error);
        Assert.Equal((6, true, Numbers(6)), (status.Offset, status.Lag > TimeSpan.Zero, await LogOfAsync("p")));
        await Assert.ThrowsAsync<TimeoutException>(() => Projections.WaitAsync("log", TimeSpan.FromMilliseconds(100)));

        Start();
        Projections.Start(Log());
        await Projections.WaitAsync("log", Patience);
        Assert.Equal((Numbers(9), null), (await LogOfAsync("p"), (await Projections.GetStatusAsync("log")).Error));
    }

    [Fact]
    public async Task Batches_shrink_until_their_writes_fit_and_a_rebuild_deletes_all_of_them()
    {
        var keys = 400;
        await WriteAsync("p", 1, 6);
        await Store.PutAsync("logbook", "kept");
        Projections.Start(Log((envelope, transaction) =>
        {
            for (var key = 0; key < keys; key++)
            {
                transaction.Put($"log/{envelope.SequenceNr}/{key}", 1);
            }

            return Task.CompletedTask;
        }));
        await Projections.WaitAsync("log", Patience);
        Assert.Equal(2_400, await Store.CountAsync("log/"));

        keys = 1;
        Start();
        await Projections.RebuildAsync("log");
        await Projections.WaitForRebuildAsync("log", Patience);

        Assert.Equal((6, "kept"), (await Store.CountAsync("log/"), await Store.GetAsync<string>("logbook")));
    }

    [Fact]
    public async Task A_commit_that_arrives_after_a_pause_changes_nothing()
    {
        var held = new HeldCommit(Store);
        Start(store: held);
        await WriteAsync("p", 1, 3);
        Projections.Start(Log());
        await held.Sent.Task.WaitAsync(Patience);

        await Projections.PauseAsync("log");
        await Store.AskAsync(await held.Sent.Task);

        Assert.Equal((null, true), (await LogOfAsync("p"), (await Projections.GetStatusAsync("log")).IsPaused));
        await Projections.ResumeAsync("log");
        await Projections.WaitAsync("log", Patience);
        Assert.Equal(Numbers(3), await LogOfAsync("p"));
    }

    [Fact]
    public async Task A_late_commit_of_a_replaced_member_changes_nothing()
    {
        var held = new HeldCommit(Store);
        var first = Start(store: held);
        await WriteAsync("p", 1, 3);
        Projections.Start(Log(NoteLastAsync));
        await held.Sent.Task.WaitAsync(Patience);
        await first.Terminate();
        Start();
        Projections.Start(Log(NoteLastAsync));
        await WriteAsync("p", 4, 5);
        await Projections.WaitAsync("log", Patience);

        await Store.AskAsync(await held.Sent.Task);

        Assert.Equal("5", await LogOfAsync("p"));

        static Task NoteLastAsync(EventEnvelope envelope, KvTransaction transaction)
        {
            transaction.Put("log/p", envelope.SequenceNr);
            return Task.CompletedTask;
        }
    }

    [Fact]
    public async Task An_outside_effect_is_repeated_from_the_event_that_failed()
    {
        ConcurrentQueue<long> calls = [];
        await WriteAsync("p", 1, 4);

        Projections.Start(KvProjection.AtLeastOnce("mail", "t", (envelope, _) =>
        {
            calls.Enqueue(envelope.SequenceNr);
            return calls.Count == 3 ? throw new IOException("no connection") : Task.CompletedTask;
        }));
        await Projections.WaitAsync("mail", Patience);

        Assert.Equal([1, 2, 3, 3, 4], calls);
    }

    [Fact]
    public async Task Waiting_ends_without_events_and_behind_erased_ones()
    {
        Projections.Start(Log());
        await Projections.WaitAsync("log", Patience);
        await Projections.PauseAsync("log");
        await WriteAsync("p", 1, 2);
        await WriteAsync("gone", 1, 2);
        await Queries.EraseAsync(["gone"]);

        await Projections.ResumeAsync("log");
        await Projections.WaitAsync("log", Patience);

        Assert.Equal((Numbers(2), null), (await LogOfAsync("p"), await LogOfAsync("gone")));
    }

    [Theory, InlineData(true, "1,"), InlineData(false, "old,1,")]
    public async Task Keys_that_are_there_already_need_a_decision(bool rebuilds, string expected)
    {
        await Store.PutAsync("log/p", "old,");
        await WriteAsync("p", 1, 1);

        Projections.Start(Log());

        Assert.True((await FailureAsync()).IsPaused);
        await (rebuilds ? Projections.RebuildAsync("log") : Projections.ResumeAsync("log"));
        await Projections.WaitAsync("log", Patience);
        Assert.Equal(expected, await LogOfAsync("p"));
    }

    [Fact]
    public async Task A_write_outside_the_prefix_is_an_error()
    {
        await WriteAsync("p", 1, 3);

        Projections.Start(new("log", "t", AppendAsync) { ReadModelPrefix = "{log}/" });

        Assert.Contains("writes 'log/p'", (await FailureAsync()).Error, StringComparison.Ordinal);
        Assert.Null(await LogOfAsync("p"));
    }

    [Fact]
    public async Task A_rebuild_spares_the_keys_of_another_members_projection()
    {
        await WriteAsync("p", 1, 3);
        Projections.Start(Log());
        await Projections.WaitAsync("log", Patience);
        Start();
        Projections.Start(new("wider", "t", AppendAsync) { ReadModelPrefix = "lo" });

        await Assert.ThrowsAsync<InvalidOperationException>(() => Projections.RebuildAsync("wider"));

        Assert.Equal(Numbers(3), await LogOfAsync("p"));
    }

    [Theory, InlineData("default"), InlineData("other")]
    public async Task An_overlapping_prefix_is_refused_in_any_journal_and_beside_a_paused_projection(string journal)
    {
        var first = Projections;
        first.Start(Log());
        await first.PauseAsync("log");
        await WriteAsync("p", 1, 1);
        Start($"akka.persistence.sharded-kv.name = {journal}");

        Projections.Start(new("wider", "t", AppendAsync) { ReadModelPrefix = "lo" });

        await UntilAsync(async () => (await Projections.GetStatusAsync("wider")).Error?.Contains(
            "overlaps that of the projection 'log' of the journal 'default'", StringComparison.Ordinal) == true);
        await Assert.ThrowsAsync<InvalidOperationException>(() => Projections.ResumeAsync("wider"));
        await Assert.ThrowsAsync<InvalidOperationException>(() => Projections.RebuildAsync("wider"));
        await first.RebuildAsync("log");
        await first.WaitForRebuildAsync("log", Patience);
        Assert.Equal("1,", await LogOfAsync("p"));
    }

    [Fact]
    public async Task Mistakes_fail_at_the_call()
    {
        Projections.Start(Log());
        Projections.Start(new KvProjection("bare", "t", AppendAsync));

        Assert.Throws<ArgumentException>(() => new KvProjection("a}b", "t", AppendAsync));
        Assert.Throws<ArgumentException>(() => new KvProjection("a", "", AppendAsync));
        Assert.Throws<ArgumentException>(() => new KvProjection("a", "t", AppendAsync) { ReadModelPrefix = "" });
        Assert.Throws<ArgumentOutOfRangeException>(() => Log(slices: 0));
        Assert.Throws<InvalidOperationException>(() => Projections.Start(Log()));
        Assert.Throws<InvalidOperationException>(
            () => Projections.Start(new("wider", "t", AppendAsync) { ReadModelPrefix = "lo" }));
        await Assert.ThrowsAsync<InvalidOperationException>(() => Projections.RebuildAsync("bare"));
        await Assert.ThrowsAsync<KvPersistenceException>(() => Projections.PauseAsync("typo"));
    }

    [Fact]
    public async Task Stored_progress_is_read_and_is_protected_from_plain_writes()
    {
        await WriteAsync("p", 1, 3);
        var (control, slice) = (ReservedKey("wdefault{log}P"u8), ReservedKey("jdefault{log}S\0"u8));
        var row = Convert.FromHexString("0A01741001180122046C6F672F");
        await Store.AskAsync(new Transaction([], [new Put(control, row), new Put(slice, new byte[] { 8, 2 })], []));

        Assert.IsType<Rejected>(await Store.AskAsync(new Delete(slice)));
        Projections.Start(Log());
        await Projections.WaitAsync("log", Patience);

        Assert.Equal("3,", await LogOfAsync("p"));

        Key ReservedKey(ReadOnlySpan<byte> rest) =>
            Key.Of((byte[])[.. ShardedKvPersistence.Get(System).KeyOf("p").Span[..16], .. rest]);
    }

    private static bool WritesLog(KvRequest request) =>
        request is Transaction commit && commit.Then.Any(write => write.Key.Span.StartsWith("log/"u8));

    /// <summary>Keeps the projection's first commit back, as a slow network would, and never answers it.</summary>
    private sealed class HeldCommit(IKvStore store) : IKvStore
    {
        public TaskCompletionSource<KvRequest> Sent { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public Task<KvReply> AskAsync(
            KvRequest request, TimeSpan? deadline = null, CancellationToken cancellation = default) =>
            WritesLog(request) && Sent.TrySetResult((Transaction)request with { Id = null })
                ? new TaskCompletionSource<KvReply>().Task
                : store.AskAsync(request, deadline, cancellation);
    }
}
