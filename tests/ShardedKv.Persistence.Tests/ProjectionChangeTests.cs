using System.Collections.Concurrent;
using Akka.Persistence.Query;
using ShardedKv.Persistence.Formats;
using ShardedKv.Persistence.Projections;

namespace ShardedKv.Persistence.Tests;

/// <summary>Projections through an application's releases.</summary>
public sealed class ProjectionChangeTests : ProjectionSpec
{
    private static readonly KvIndex<Order, string> ByCustomer = new("customer", order => order.Customer);
    private static readonly KvCollection<Order> Orders = new("log/orders", ByCustomer);

    private readonly ConcurrentQueue<string> _mails = new();

    [Fact]
    public async Task Only_the_newest_version_runs_and_rebuilds_until_it_is_rolled_back()
    {
        Projections.Start(Versioned(1));
        var older = Projections;
        await WriteAsync("p", 1, 2);
        await CaughtUpAsync();
        var newer = Start();
        Projections.Start(Versioned(2));
        await UntilAsync(async () => (await older.GetStatusAsync("log")).Version == 2);
        await WriteAsync("p", 3, 3);
        await CaughtUpAsync();
        Assert.Equal("112", await LogOfAsync("p"));

        await Assert.ThrowsAsync<InvalidOperationException>(() => older.RebuildAsync("log"));
        await Projections.RebuildAsync("log");
        await CaughtUpAsync();
        Assert.Equal("222", await LogOfAsync("p"));

        await newer.Terminate();
        Start();
        await WriteAsync("p", 4, 4);
        Assert.Equal((1, "2221"), ((await CaughtUpAsync()).Version, await LogOfAsync("p")));

        Projections.Start(Versioned(2));
        await UntilAsync(async () => (await older.GetStatusAsync("log")).Warning is not null);
    }

    [Theory, InlineData(1, 4), InlineData(4, 3)]
    public async Task Another_number_of_slices_repeats_no_event(int before, int after)
    {
        string[] ids = [.. Enumerable.Range(0, 8).Select(id => $"p{id}")];
        await Task.WhenAll(ids.Select(id => WriteAsync(id, 1, 3)));
        Projections.Start(Log(FailAtFirstAsync, before));
        await FailureAsync();
        await UntilAsync(async () => await Store.CountAsync("log/") > 0);

        Start();
        Projections.Start(Log(slices: after));
        await Task.WhenAll(ids.Select(id => WriteAsync(id, 4, 5)));

        await CaughtUpAsync();
        Assert.All(await Task.WhenAll(ids.Select(LogOfAsync)), log => Assert.Equal(Numbers(5), log));

        // One slice stays behind the others.
        static Task FailAtFirstAsync(EventEnvelope envelope, KvTransaction transaction) =>
            envelope is { PersistenceId: "p3", SequenceNr: 2 }
                ? throw new FormatException()
                : AppendAsync(envelope, transaction);
    }

    [Fact]
    public async Task A_wait_that_began_with_fewer_slices_does_not_overlook_the_new_ones()
    {
        await WriteAsync("p", 1, 1);
        Projections.Start(Log());
        await CaughtUpAsync();
        await System.Terminate();
        var rows = new ProjectionRows(new(Store, Patience, default), new ProjectionKeys("default", "log"));
        var before = (await rows.ReadAsync())!;

        Assert.True(await rows.ChangeAsync(
            before, state => new(new(state.Row) { Slices = 2 }, [state.Slices[0], new SliceRow()])));

        Assert.False(await rows.HasPassedAsync(1, before, new JournalKeys("default", 16)));
    }

    [Theory, InlineData(true, 0, "4 5"), InlineData(false, 2, "3 4 5")]
    public async Task It_can_start_at_the_end_or_after_an_offset(bool atEnd, long after, string expected)
    {
        await WriteAsync("p", 1, 3);

        Projections.Start(Mail() with { StartsAtEnd = atEnd, StartsAfter = after });
        await WriteAsync("p", 4, 5);

        Assert.Equal((null, expected), ((await CaughtUpAsync()).Warning, string.Join(' ', _mails)));
    }

    [Fact]
    public async Task A_handler_can_tell_a_replay_from_new_events()
    {
        Projections.Start(Mail());
        await WriteAsync("p", 1, 2);
        await CaughtUpAsync();
        await Projections.RebuildAsync("log");
        await CaughtUpAsync();
        await WriteAsync("p", 3, 3);

        await CaughtUpAsync();

        Assert.Equal(["1", "2", "1 again", "2 again", "3"], _mails.Distinct());
    }

    [Fact]
    public async Task Events_that_an_earlier_definition_left_out_are_no_replays()
    {
        await WriteAsync("p", 1, 1);
        await WriteAsync("p", 2, 2, tag: "other");
        await WriteAsync("p", 3, 3);
        Projections.Start(Mail() with { StartsAfter = 1 });
        await CaughtUpAsync();
        await System.Terminate();
        Start();
        Projections.Start(Mail(tag: null));

        await Projections.RebuildAsync("log");

        await CaughtUpAsync();
        Assert.Equal(["3", "1", "2", "3 again"], _mails.Distinct());
    }

    [Theory, InlineData(true, 1), InlineData(true, 1_000), InlineData(false, 1_000)]
    public async Task A_lookup_sees_the_earlier_events_of_its_batch(bool takesTransaction, int batchSize)
    {
        await WriteAsync("p", 1, 6);

        Projections.Start(Log(HandleAsync) with { BatchSize = batchSize });

        await CaughtUpAsync();
        Assert.Equal("1 3 4 5", await LogOfAsync("p"));

        async Task HandleAsync(EventEnvelope envelope, KvTransaction transaction)
        {
            await Orders.PutAsync(transaction, $"{envelope.SequenceNr}", new Order("dave"));
            if (envelope.SequenceNr == 6)
            {
                await Orders.PutAsync(transaction, "2", new Order("erin"));
                await Orders.DeleteAsync(transaction, "6");
                var query = ByCustomer.Is("dave");
                var found = takesTransaction ? Orders.FindAsync(transaction, query) : Orders.FindAsync(Store, query);
                transaction.Put("log/p", string.Join(' ', await found.Select(one => one.Key).ToListAsync()));
            }
        }
    }

    [Theory, InlineData(true, null), InlineData(false, "1,")]
    public async Task A_retired_projection_can_be_deleted(bool withReadModel, string? left)
    {
        var first = System;
        Projections.Start(Log());
        await WriteAsync("p", 1, 1);
        await CaughtUpAsync();
        Start();
        await Assert.ThrowsAsync<InvalidOperationException>(() => Projections.DeleteAsync("log"));
        await first.Terminate();

        await Projections.DeleteAsync("log", withReadModel);

        Assert.Equal((0, left), ((await Projections.ListAsync()).Count, await LogOfAsync("p")));
    }

    [Fact]
    public async Task All_members_see_that_one_defines_it_differently()
    {
        Projections.Start(Log());
        await CaughtUpAsync();
        Start();
        Projections.Start(new("log", "other", AppendAsync) { ReadModelPrefix = "log/" });

        Start();

        Assert.Contains("'other'", (await FailureAsync()).Error, StringComparison.Ordinal);
    }

    /// <summary>Appends its version for each event.</summary>
    private static KvProjection Versioned(int version) => Log(async (_, transaction) =>
        transaction.Put("log/p", $"{await transaction.GetAsync<string>("log/p")}{version}")) with
    {
        Version = version,
        TakesOverAfter = TimeSpan.FromMilliseconds(200),
    };

    private KvProjection Mail(string? tag = "t") => KvProjection.AtLeastOnce("log", tag, (envelope, _) =>
    {
        _mails.Enqueue($"{envelope.SequenceNr}{(envelope.IsReplay() ? " again" : "")}");
        return Task.CompletedTask;
    });

    private sealed record Order(string Customer);
}
