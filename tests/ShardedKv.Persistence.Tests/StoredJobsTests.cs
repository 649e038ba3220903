using Akka.Persistence;
using ShardedKv.Actors;
using ShardedKv.Actors.Nodes;
using ShardedKv.Core.Collections;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Testing.Journals;

namespace ShardedKv.Persistence.Tests;

/// <summary>The reminders, projections, collections and erasures that earlier versions stored still work.</summary>
/// <remarks>Each file in Fixtures/Jobs is named after the commit that wrote it. To add one, run this class with that
/// commit's source, and SKV_JOBS_FIXTURE set to the file's path.</remarks>
public sealed class StoredJobsTests : NodeSpec
{
    /// <summary>The only fixture that has no <see cref="StoredShop"/>.</summary>
    private const string FirstFile = "49cdef76.tar.gz";

    private static readonly string Fixtures = Path.Combine(AppContext.BaseDirectory, "Fixtures", "Jobs");
    private static readonly DateTimeOffset Noon = new(2020, 1, 1, 12, 0, 0, TimeSpan.Zero);
    private static readonly KvIndex<int, int> Unique = new("unique", number => number) { IsUnique = true };

    private static readonly KvIndex<int, (string, double, decimal, DateTimeOffset, DateOnly, TimeSpan, Guid)> AllKinds =
        new("all-kinds", one => ($"ä{one}", -1.5, 2.5m, Noon, new(2020, 1, 1), new(7), new(1, 2, 3, new byte[8])));

    private static readonly KvCollection<int> Numbers = new("numbers", Unique, AllKinds);

    public static TheoryData<string> Files => new(Directory.GetFiles(Fixtures).Select(file => Path.GetFileName(file)));

    /// <summary>The fixtures whose collections have global indexes.</summary>
    public static TheoryData<string> WithGlobalIndexes => [FirstFile, "779c931.tar.gz", "95803138.tar.gz"];

    private KvStore Store => ShardedKvExtension.Get(System).Store.WithTimeout(Patience);

    [Theory, MemberData(nameof(Files))]
    public async Task Those_of_an_earlier_version_go_on(string file)
    {
        await StoredFolder.UnpackAsync(Path.Combine(Fixtures, file), Folder);
        await CheckAsync();
        if (file != FirstFile)
        {
            await new StoredShop(System).CheckAsync();
        }

        if (file is not (FirstFile or "779c931.tar.gz"))
        {
            await new StoredChanges(System).CheckAsync();
        }
    }

    [Trait("Category", "Long")]
    [Theory, MemberData(nameof(WithGlobalIndexes))]
    public async Task Collections_with_global_indexes_are_migrated_without_a_call_once_the_upgrade_is_final(string file)
    {
        await StoredFolder.UnpackAsync(Path.Combine(Fixtures, file), Folder);

        // The node looks for work every ten seconds.
        await Store.WaitUntilReadyAsync(Patience);
        await Task.Delay(file == FirstFile ? TimeSpan.FromSeconds(13) : TimeSpan.Zero);
        Assert.Equal(CollectionLayout.Global, await GlobalIndexes.LayoutAsync(Store, "numbers"));

        await ShardedKvExtension.Get(System).Operator.RaiseFeatureLevelAsync(Patience);
        await GlobalIndexes.UntilMigratedAsync(Store, "numbers");

        await CheckAsync();
        if (file != FirstFile)
        {
            await GlobalIndexes.UntilMigratedAsync(Store, "invoices");
            await new StoredShop(System).CheckAsync();
        }
    }

    [Fact]
    public async Task A_migration_that_has_stopped_before_it_deleted_the_global_entries_is_finished_after_a_restart()
    {
        await Numbers.PutAsync(Store, "a", 1);
        var left = new CollectionKeys(Key.FromText("numbers")).Entry([0, 0, 0, 2, 7]);
        await Store.AskAsync(new Transaction(
            [], [new Put(left, "a"u8.ToArray()), new Put(CollectionMigration.Unfinished, "numbers"u8.ToArray())], []));

        await Reopen();

        await DoubleSpec.UntilAsync(
            async () => await Store.AskAsync(new Get(CollectionMigration.Unfinished)) is NotFound);
        Assert.IsType<NotFound>(await Store.AskAsync(new Get(left)));
    }

    [Fact]
    public async Task Those_of_this_version_go_on_after_a_restart()
    {
        await Numbers.PutAsync(Store, "a", 1);
        await new StoredShop(System).WriteAsync();
        var (inbox, erased) = (new ReminderInbox(), new JournalDriver(System, "erased"));
        var queue = inbox.Start(System, new() { AttemptsMax = 1, Time = new SetClock(Noon) });
        await queue.SetAsync("cron", "m", KvSchedule.Cron("@yearly"));
        await queue.SetAsync("failed", "m", KvSchedule.Every(TimeSpan.FromDays(36_000), TimeSpan.Zero));
        await inbox.AnswerAsync(new FormatException("bad"));
        await erased.Write(erased.Event(1));
        await Queries.EraseAsync(["erased"]);
        await ProjectAsync(1);
        await Reopen();
        await new StoredShop(System).WriteUnhandledEventsAsync();
        await new StoredChanges(System).WriteAsync();
        await System.Terminate();
        await StoredFolder.PackIfAskedAsync("SKV_JOBS_FIXTURE", Folder);
        await Reopen();
        await CheckAsync();
        await new StoredShop(System).CheckAsync();
        await new StoredChanges(System).CheckAsync();
    }

    private async Task CheckAsync()
    {
        // A lookup fails if a field is now encoded differently.
        Assert.Equal("a", (await Numbers.FindAsync(Store, AllKinds.All()).SingleAsync()).Key);
        await Assert.ThrowsAsync<KvIndexException>(() => Numbers.PutAsync(Store, "b", 1));

        var (inbox, erased) = (new ReminderInbox(), new JournalDriver(System, "erased"));
        var failed = await inbox.Start(System).ListFailedAsync().SingleAsync();
        Assert.Equal((Noon, "FormatException: bad"), (failed.DueAt, failed.Error));
        Assert.Equal("every 36000.00:00:00", failed.Repeats);
        Assert.Equivalent(new { Message = "m", Repeats = "@yearly (UTC)" }, await inbox.AnswerAsync());
        Assert.Contains(await erased.Send(new AtomicWrite(erased.Event(2))), reply => reply is WriteMessageFailure);
        await ProjectAsync(2);
        Assert.Equal("1,2,", await Store.GetAsync<string>("log/a"));
    }

    private async Task ProjectAsync(int number)
    {
        var journal = new JournalDriver(System, "a");
        await journal.Write(journal.Event(number));
        Queries.Projections.Start(new("log", null, ProjectionSpec.AppendAsync) { Slices = 3 });
        await Queries.Projections.WaitAsync("log", Patience);
    }
}
