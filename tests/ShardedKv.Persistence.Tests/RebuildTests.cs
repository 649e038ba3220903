using Akka.Persistence.Query;
using Google.Protobuf;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Persistence.Formats;

namespace ShardedKv.Persistence.Tests;

/// <summary>Rebuilds beside the read model that serves.</summary>
public sealed class RebuildTests : ProjectionSpec
{
    private static readonly KvIndex<Seat, int> ByRow = new("row", seat => seat.Row) { IsUnique = true };
    private static readonly KvCollection<Seat> Seats = new("log/seats", ByRow);

    private readonly TaskCompletionSource _replayMayEnd = new(TaskCreationOptions.RunContinuationsAsynchronously);

    [Theory, InlineData(1), InlineData(3)]
    public async Task The_old_model_serves_and_follows_until_the_new_one_replaces_it(int slices)
    {
        Projections.Start(Log(HoldReplayAsync, slices));
        await WriteAsync("p", 1, 4);
        await CaughtUpAsync();
        await Task.WhenAll(Store.PutAsync("log/junk", 1), Store.PutAsync("log/p", "damaged,"));

        await Projections.RebuildAsync("log");
        await WriteAsync("p", 5, 5);
        await Projections.WaitForEventAsync("log", "p", 5, Patience);
        await Projections.WaitAsync("log", Patience);

        Assert.Equal("damaged,5,", await LogOfAsync("p"));
        Assert.InRange((await Projections.GetStatusAsync("log")).RebuiltPercent!.Value, 0, 99);
        _replayMayEnd.SetResult();
        Assert.Null((await CaughtUpAsync()).RebuiltPercent);
        Assert.Equal(["log/p"], await Store.ScanKeysAsync("").ToListAsync());
        Assert.Equal(Numbers(5), await LogOfAsync("p"));
        await UntilAsync(async () => !await HasHiddenRowsAsync());
    }

    [Fact]
    public async Task A_watcher_hears_only_of_the_keys_that_a_rebuild_changes()
    {
        Projections.Start(Log());
        await Task.WhenAll(WriteAsync("p", 1, 2), WriteAsync("q", 1, 2));
        await CaughtUpAsync();
        await Task.WhenAll(Store.PutAsync("log/junk", 1), Store.PutAsync("log/p", "damaged,"));
        var watch = new Watch(KeyRange.Prefix(""));
        var start = Assert.IsType<Watched>(await Store.AskAsync(watch)).Next;

        await Projections.RebuildAsync("log");
        await CaughtUpAsync();

        var changes = await Store.WatchAsync(watch with { From = start }).SelectMany(news => news.Changes)
            .Select(change => $"{change.Kind} {change.Key}").Take(2).Order().ToListAsync();
        Assert.Equal(["Deleted log/junk", "Put log/p"], changes);
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task A_cancellation_or_a_rollback_leaves_the_old_model(bool isRollback)
    {
        var older = Projections;
        older.Start(Log());
        var newer = Start();
        Projections.Start(Log(HoldReplayAsync) with { Version = 1, BatchSize = 1 });
        await WriteAsync("p", 1, 4);
        await UntilAsync(async () => await CaughtUpAsync() is { Version: 1 });
        await Store.PutAsync("log/p", "old,");
        await Projections.RebuildAsync("log");
        await UntilAsync(HasHiddenRowsAsync);

        await (isRollback ? newer.Terminate() : older.CancelRebuildAsync("log"));

        await Assert.ThrowsAsync<KvPersistenceException>(() => older.WaitForRebuildAsync("log", Patience));
        Start();
        await WriteAsync("p", 5, 5);
        await older.WaitAsync("log", Patience);
        Assert.Equal("old,5,", await LogOfAsync("p"));
        await UntilAsync(async () => !await HasHiddenRowsAsync());
    }

    [Theory, InlineData(true, "1,3,4,", 1), InlineData(false, "1,2,3,4,", 0)]
    public async Task An_event_that_stops_the_rebuild_can_be_skipped(bool isFinished, string expected, int skipped)
    {
        Projections.Start(Log((envelope, transaction) => envelope.IsReplay() && envelope.SequenceNr == 2
            ? throw new FormatException()
            : HoldReplayAsync(envelope, transaction)));
        await WriteAsync("p", 1, 3);
        await CaughtUpAsync();
        await Projections.RebuildAsync("log");

        var status = await FailureAsync();
        await WriteAsync("p", 4, 4);
        await Projections.WaitAsync("log", Patience);
        Assert.StartsWith("The rebuild keeps failing", status.Error, StringComparison.Ordinal);
        Assert.Equal(Numbers(4), await LogOfAsync("p"));
        await Projections.SkipAsync("log", status.FailedOffset!.Value);
        await (isFinished ? Task.CompletedTask : Projections.CancelRebuildAsync("log"));
        _replayMayEnd.SetResult();

        await UntilAsync(async () => await LogOfAsync("p") == expected
            && (await Projections.ListSkippedAsync("log")).Count == skipped);
    }

    [Fact]
    public async Task Unique_fields_can_change_hands_and_equal_values_stay_untouched()
    {
        const int count = 700;
        var shift = 0;
        Projections.Start(Log((envelope, transaction) => Seats.PutAsync(
            transaction,
            $"{envelope.SequenceNr:D4}",
            new(envelope.SequenceNr == count ? -1 : (int)(envelope.SequenceNr + shift) % (count - 1)))));
        await WriteAsync("p", 1, count);
        await CaughtUpAsync();
        var unchanged = await Seats.GetEntryAsync(Store, $"{count:D4}");

        shift = 300;
        await Projections.RebuildAsync("log");
        await CaughtUpAsync();

        Assert.Equal(unchanged, await Seats.GetEntryAsync(Store, $"{count:D4}"));
        Assert.Equal("0001", (await Seats.FindAsync(Store, ByRow.Is(301)).SingleAsync()).Key);
        await Parallel.ForAsync(0, count - 1, async (row, stop) => Assert.Equal(
            (await Seats.FindAsync(Store, ByRow.Is(row), stop).SingleAsync(stop)).Key,
            (await Assert.ThrowsAsync<KvIndexException>(() => Seats.PutAsync(Store, "x", new(row), stop))).ConflictingId));
    }

    [Theory, InlineData(1), InlineData(1_000)]
    public async Task A_handler_that_reads_through_the_store_sees_its_batch_and_the_new_model(int batchSize)
    {
        await Store.PutAsync("factor", 10);
        await WriteAsync("p", 1, 3);
        Projections.Start(Log(async (envelope, transaction) =>
        {
            var (keys, seats) = (await Store.ScanKeysAsync("log/").CountAsync(), await Seats.CountAsync(Store));
            Assert.Equal(keys, await Store.WithPrefix("lo").CountAsync("g/"));
            Assert.Equal(Math.Max(0, keys - 1) * 11, await Store.GetAsync<int>($"log/{keys}"));
            await Seats.PutAsync(transaction, $"{envelope.SequenceNr}", new((int)envelope.SequenceNr));
            transaction.Put($"log/{envelope.SequenceNr}", (keys * await transaction.GetAsync<int>("factor")) + seats);
        }) with
        { BatchSize = batchSize });
        await CaughtUpAsync();

        await Projections.RebuildAsync("log");
        await CaughtUpAsync();

        Assert.Equal([0, 11, 22], await Store.ScanAsync<int>("log/").Select(one => one.Value).ToListAsync());
    }

    [Fact]
    public async Task The_new_model_gets_new_collections_optional_indexes_and_times_to_live()
    {
        var optional = new KvIndex<Seat, int>("row", seat => seat.Row) { IsUnique = true, IsOptional = true };
        KvCollection<Seat> seats = new("log/seats", optional), added = new("log/added", ByRow);
        await Seats.PutAsync(Store, "a", new(0));
        await Seats.DeleteAsync(Store, "a");
        Projections.Start(Log(async (envelope, transaction) =>
        {
            await seats.PutAsync(transaction, "a", new(envelope.IsReplay() ? 2 : 1));
            await (envelope.IsReplay() ? added.PutAsync(transaction, "b", new(3)) : Task.CompletedTask);
            transaction.Put("log/p", "value", envelope.IsReplay() ? TimeSpan.FromHours(1) : null);
        }));
        await WriteAsync("p", 1, 1);
        await CaughtUpAsync();

        await Projections.RebuildAsync("log");
        await CaughtUpAsync();

        Assert.NotNull((await Store.GetEntryAsync<string>("log/p"))!.ExpiresIn);
        Assert.Equal("b", (await added.FindAsync(Store, ByRow.Is(3)).SingleAsync()).Key);
        await Assert.ThrowsAsync<KvIndexException>(() => Seats.PutAsync(Store, "x", new(2)));
        await Seats.PutAsync(Store, "x", new(1));
    }

    [Fact]
    public async Task The_deletion_of_a_projection_that_has_never_run_leaves_the_keys_under_its_prefix()
    {
        await Seats.PutAsync(Store, "a", new(1));
        Projections.Start(Log());
        await FailureAsync();

        await Projections.DeleteAsync("log", withReadModel: true);

        Assert.Equal((1, 0), (await Seats.CountAsync(Store), (await Projections.ListAsync()).Count));
    }

    [Fact]
    public async Task A_projection_whose_offset_was_lost_begins_again()
    {
        Projections.Start(Log());
        await WriteAsync("p", 1, 2);
        await CaughtUpAsync();
        await Projections.PauseAsync("log");
        var lost = new Put(new ProjectionKeys("default", "log").Slice(0), new SliceRow { Offset = 9 }.ToByteArray());
        await Store.AskAsync(new Transaction([], [lost], []));

        await Projections.RebuildAsync("log");
        await WriteAsync("p", 3, 3);

        Assert.Equal((null, Numbers(3)), ((await CaughtUpAsync()).Error, await LogOfAsync("p")));
    }

    [Fact]
    public async Task Below_the_feature_level_it_stores_nothing_that_the_last_release_would_miss()
    {
        Start(store: new LevelStore(Store) { Level = FeatureLevels.ReadModels - 1 });
        Projections.Start(Log(HoldReplayAsync) with { BatchSize = 1 });
        await WriteAsync("p", 1, 3);
        await Projections.WaitForEventAsync("log", "p", 3, Patience);

        await Projections.RebuildAsync("log");

        await UntilAsync(async () => await LogOfAsync("p") == Numbers(2));
        var kinds = from row in await ReservedRowsAsync(Store)
                    let name = row.Key.ToString()
                    where name.Contains("{log}", StringComparison.Ordinal)
                    select name[name.IndexOf('}', StringComparison.Ordinal) + 1];
        Assert.Subset(new HashSet<char>("PSKVO"), kinds.ToHashSet());
        Assert.False(await HasHiddenRowsAsync());
    }

    private async Task HoldReplayAsync(EventEnvelope envelope, KvTransaction transaction)
    {
        await (envelope.IsReplay() && envelope.SequenceNr == 3 ? _replayMayEnd.Task : Task.CompletedTask);
        await AppendAsync(envelope, transaction);
    }

    private async Task<bool> HasHiddenRowsAsync() => (await ReservedRowsAsync(Store)).Exists(
        row => row.Key.Span.StartsWith(CollectionKeys.Space(".h"u8))
            || CollectionKeys.NameInContent(row.Key) is ['~', ..]);

    private sealed record Seat(int Row);
}
