using Akka.Persistence.Query;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;

namespace ShardedKv.Persistence.Tests;

/// <summary>Events whose writes do not fit into one transaction, and the batches of those that do.</summary>
public sealed class LargeEventTests : ProjectionSpec
{
    private const int Many = 1_500;

    private static readonly KvIndex<Like, string> ByArticle = new("article", like => like.Article);
    private static readonly KvIndex<Like, int> ByNumber = new("number", like => like.Number) { IsUnique = true };
    private static readonly KvCollection<Like> Likes = new("log/likes", ByArticle, ByNumber);

    [Theory, InlineData(Many), InlineData(100_000), Trait("Category", "Long")]
    public async Task One_event_adds_and_another_deletes_very_many_values(int count)
    {
        Projections.Start(Log(async (envelope, transaction) =>
        {
            for (var number = 0; envelope.SequenceNr == 1 && number <= count; number++)
            {
                await Likes.PutAsync(transaction, $"{number}", new(number < count ? "a" : "b", number));
            }

            await foreach (var like in Likes.FindAsync(transaction, ByArticle.Is(envelope.SequenceNr == 2 ? "a" : "")))
            {
                await Likes.DeleteAsync(transaction, like.Key);
            }
        }));

        await WriteAsync("p", 1, 1);
        await Projections.WaitForEventAsync("log", "p", 1, 5 * Patience);
        Assert.Equal(count, await Likes.CountAsync(Store, ByArticle.Is("a")));
        await Assert.ThrowsAsync<KvIndexException>(() => Likes.PutAsync(Store, "x", new("c", count - 1)));

        await WriteAsync("p", 2, 2);
        await Projections.WaitForEventAsync("log", "p", 2, 5 * Patience);
        Assert.Equal(2, (await ReservedRowsAsync(Store)).Count(row => CollectionKeys.NameInContent(row.Key) is not null));
    }

    [Fact]
    public async Task It_counts_once_beside_other_slices_and_in_a_rebuild()
    {
        Projections.Start(Log(CountAsync, slices: 4));

        await Task.WhenAll(Enumerable.Range(0, 6).Select(id => WriteAsync($"p{id}", 1, 5)));
        await CaughtUpAsync();
        await Store.PutAsync("log/0001", -1);
        await Projections.RebuildAsync("log");
        await Task.WhenAll(Enumerable.Range(0, 6).Select(id => WriteAsync($"p{id}", 6, 10)));
        await CaughtUpAsync();

        Assert.Equal([60, .. Enumerable.Repeat(12, Many - 1)], await CountsAsync());
    }

    [Fact]
    public async Task A_successor_finishes_it_and_a_wait_lasts_until_then()
    {
        var steps = 0;
        var held = new LevelStore(Store)
        {
            After = request => request is Transaction step && step.Then.Any(one => one.Key.Span.StartsWith("log/"u8))
                && step.Then.Length > 1 && Interlocked.Increment(ref steps) == 2 ? Task.Delay(-1) : Task.CompletedTask,
        };
        var first = Start(store: held);
        Projections.Start(Log((_, transaction) => RaiseAsync(transaction, isLarge: true)));
        await WriteAsync("p", 1, 1);
        await UntilAsync(() => Task.FromResult(Volatile.Read(ref steps) == 2));
        Start();
        var moment = TimeSpan.FromMilliseconds(300);
        await Assert.ThrowsAsync<TimeoutException>(() => Projections.WaitForEventAsync("log", "p", 1, moment));
        await Assert.ThrowsAsync<TimeoutException>(() => Projections.WaitAsync("log", moment));

        await first.Terminate();
        Projections.Start(Log((_, _) => throw new InvalidOperationException("The event was handled again.")));

        await Projections.WaitForEventAsync("log", "p", 1, Patience);
        Assert.Equal(Enumerable.Repeat(1, Many), await CountsAsync());
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task A_failure_or_a_refused_value_leaves_nothing_and_holds_up_no_other_slice(bool throws)
    {
        Projections.Start(Log(
            async (envelope, transaction) =>
            {
                await RaiseAsync(transaction, isLarge: envelope.PersistenceId == "bad");
                if (envelope.PersistenceId == "bad")
                {
                    transaction.Put("log/x", throws ? throw new FormatException() : new string('x', 2 << 20));
                }
            },
            slices: 2));
        await WriteAsync("bad", 1, 1);
        var status = await FailureAsync();

        var other = Enumerable.Range(0, 9).Select(id => $"p{id}").First(
            id => Formats.ProjectionKeys.SliceOf(id, 2) != Formats.ProjectionKeys.SliceOf("bad", 2));
        await WriteAsync(other, 1, 1);
        await Projections.WaitForEventAsync("log", other, 1, Patience);
        await Projections.SkipAsync("log", status.FailedOffset!.Value);
        await CaughtUpAsync();

        Assert.Equal([1], await CountsAsync());
    }

    [Fact]
    public async Task A_write_that_the_store_refuses_stops_it_halfway_and_a_skip_applies_the_rest()
    {
        var refused = Key.FromText("log/0700");
        Start(store: new LevelStore(Store)
        {
            Instead = request => request is Transaction step && step.Then.Any(one => one.Key == refused)
                ? Rejections.Of(RejectReason.ValueBounds)
                : null,
        });
        Projections.Start(Log(CountAsync));
        await WriteAsync("p", 1, 4);

        var status = await FailureAsync();
        Assert.Contains("is partly applied", status.Error, StringComparison.Ordinal);
        Assert.Equal(700, (await CountsAsync()).Count);
        await Projections.SkipAsync("log", status.FailedOffset!.Value);
        await Projections.WaitForEventAsync("log", "p", 4, Patience);

        Assert.Equal([4, .. Enumerable.Repeat(1, Many - 2)], await CountsAsync());
        Assert.Null((await CaughtUpAsync()).Error);
    }

    [Theory, InlineData(null, FeatureLevels.Known), InlineData("log/", FeatureLevels.ReadModels - 1)]
    public async Task It_needs_a_prefix_and_the_feature_level(string? prefix, int level)
    {
        Start(store: new LevelStore(Store) { Level = level });
        Projections.Start(Log(CountAsync) with { ReadModelPrefix = prefix });

        await WriteAsync("p", 1, 3);

        Assert.Contains("needs a ReadModelPrefix", (await FailureAsync()).Error, StringComparison.Ordinal);
        Assert.Equal([2], await CountsAsync());
    }

    [Fact]
    public async Task Puts_with_unique_fields_share_their_reads_and_are_still_checked()
    {
        var gets = 0;
        Start(store: new LevelStore(Store)
        {
            After = request => Task.FromResult(
                request is Get && CollectionKeys.NameInContent(request.Key) is not null && ++gets > 0),
        });
        await WriteAsync("p", 1, 600);
        await WriteAsync("q", 1, 600);
        Projections.Start(Log((envelope, transaction) => Likes.PutAsync(
            transaction,
            $"{envelope.SequenceNr}",
            new("a", (int)envelope.SequenceNr + (envelope.PersistenceId switch { "p" => 0, "q" => 600, _ => 601 })))));
        await CaughtUpAsync();
        Assert.InRange(gets, 0, 100);
        await Likes.PutAsync(Store, "x", new("a", 1));

        await WriteAsync("r", 1, 1);

        Assert.Contains("'1' has the same field as '2'", (await FailureAsync()).Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_reminders_of_a_batch_share_their_reads_and_see_the_stored_ones()
    {
        var gets = 0;
        Start(store: new LevelStore(Store) { After = request => Task.FromResult(request is Get && ++gets > 0) });
        var queue = new KvReminders(System, "q");
        await WriteAsync("set", 1, 900);
        await WriteAsync("cancel", 1, 899);
        Projections.Start(Log(async (envelope, transaction) =>
        {
            var name = $"{envelope.SequenceNr}";
            if (envelope.PersistenceId == "set")
            {
                await queue.SetInAsync(transaction, name, "m", KvSchedule.After(TimeSpan.FromDays(1)));
            }
            else if (await queue.CancelInAsync(transaction, name))
            {
                transaction.Put("log/cancelled", await transaction.GetAsync<int>("log/cancelled") + 1);
            }
        }));

        await Projections.WaitForEventAsync("log", "cancel", 899, Patience);

        Assert.InRange(gets, 0, 900);
        Assert.Equal("900", (await queue.ListAsync().SingleAsync()).Name);
        Assert.Equal(899, await Store.GetAsync<int>("log/cancelled"));
    }

    private static Task CountAsync(EventEnvelope envelope, KvTransaction transaction) =>
        RaiseAsync(transaction, isLarge: envelope.SequenceNr % 5 == 3);

    /// <summary>Every event raises the first counter, and a large one all of them.</summary>
    private static async Task RaiseAsync(KvTransaction transaction, bool isLarge)
    {
        foreach (var key in Enumerable.Range(0, isLarge ? Many : 1).Select(number => $"log/{number:D4}"))
        {
            transaction.Put(key, await transaction.GetAsync<int>(key) + 1);
        }
    }

    private ValueTask<List<int>> CountsAsync() => Store.ScanAsync<int>("log/").Select(one => one.Value).ToListAsync();

    private sealed record Like(string Article, int Number);
}
