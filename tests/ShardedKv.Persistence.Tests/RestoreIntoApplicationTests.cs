using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Persistence.Query;
using ShardedKv.Actors;
using ShardedKv.Actors.Status;
using ShardedKv.Core.Collections;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Operations;
using ShardedKv.Core.Requests;
using ShardedKv.Persistence.Tests.Entities;
using ShardedKv.Testing.Journals;

namespace ShardedKv.Persistence.Tests;

/// <summary>Restores an application's backup into a new instance of it that is running already.</summary>
[Trait("Category", "Long")]
public sealed class RestoreIntoApplicationTests : RestoreSpec
{
    private const int Entities = 20;
    private const int EventsEach = 100;
    private const int Events = Entities * EventsEach;
    private const string KeyRingValue = """<key id="5f0c1b7e-9a2d-4c38-b6e1-f4a7d3c90e25" version="1" />""";

    private static readonly KvIndex<Total, int> ByCount = new("count", total => total.Count);
    private static readonly KvCollection<Total> Totals = new("totals/of", ByCount);

    private string Backup => Folder.Sub("single").Replace('\\', '/');

    private RestoreOptions FromBackup => new() { From = new() { Target = Backup } };

    [Fact]
    public async Task A_running_application_becomes_an_exact_copy_and_goes_on()
    {
        await BackUpSourceAsync();
        var copy = await OpenAsync("shards = 5");
        var late = new ConcurrentQueue<string>();
        copy.Projections.Start(
            KvProjection.AtLeastOnce("late", null, (one, _) => Note(late, one)) with { StartsAtEnd = true });
        await copy.Projections.WaitAsync("late", Patience);
        await copy.Queue.SetAsync("own", "tick", KvSchedule.Every(TimeSpan.FromDays(1), TimeSpan.FromDays(1)));
        await copy.Node.Store.PutAsync($"data-protection/{Guid.NewGuid():n}", KeyRingValue);
        await Totals.PutAsync(copy.Node.Store, "gone", new(1));
        await Totals.DeleteAsync(copy.Node.Store, "gone");

        var report = await copy.Node.Operator.RestoreAsync(FromBackup);

        Assert.Matches(
            "'q', with 1 of its 2 reminders due now.*'mail', which has outside effects.*RestoreOptions.Paused",
            Assert.Single(report.Warnings));
        Assert.Equal("due", (await copy.Inbox.AnswerAsync()).Name);
        await GoesOnAsync(copy);
        await copy.Projections.WaitAsync("late", Patience);
        await copy.Projections.WaitAsync("mail", Patience);
        Assert.Equal(["counter"], late);
        Assert.Equal(["counter"], copy.Mail);
        Assert.Equal(1, await copy.Node.Store.CountAsync("data-protection/"));
        Assert.NotNull(await copy.Queue.FindAsync("own"));
    }

    [Fact]
    public async Task A_rebuild_that_was_backed_up_halfway_ends_in_the_copy()
    {
        await BackUpSourceAsync(async source =>
        {
            // The first batch must not have the held event, or no progress is stored.
            source.HoldsReplayAt = KvProjection.BatchSizeMax + 1;
            await source.Node.Store.PutAsync("totals/all", -1);
            await source.Projections.RebuildAsync("totals");
            await DoubleSpec.UntilAsync(
                async () => (await source.Projections.GetStatusAsync("totals")).RebuiltPercent > 0);
        });
        var copy = await OpenAsync("shards = 5");

        await copy.Node.Operator.RestoreAsync(FromBackup);

        await copy.Projections.WaitForRebuildAsync("totals", Patience);
        await GoesOnAsync(copy);
    }

    [Fact]
    public async Task A_backup_of_entities_has_a_format_that_the_last_release_refuses()
    {
        await BackUpSourceAsync();

        var manifest = await File.ReadAllTextAsync(Path.Combine(Backup, "backup.json"));

        Assert.Contains("\"format\": 3,", manifest, StringComparison.Ordinal);
        await StoredFolder.PackIfAskedAsync("SKV_APPLICATION_FIXTURE", Backup);
    }

    /// <remarks>The test above writes such a file if SKV_APPLICATION_FIXTURE has its path.</remarks>
    [Theory, InlineData("f4a8eb9")]
    public async Task A_stored_backup_of_an_application_is_restored_and_goes_on(string commit)
    {
        var file = Path.Combine(AppContext.BaseDirectory, "Fixtures", "Applications", $"{commit}.tar.gz");
        await StoredFolder.UnpackAsync(file, Directory.CreateDirectory(Backup).FullName);
        var copy = await OpenAsync(delivers: false);

        await copy.Node.Operator.RestoreAsync(FromBackup);

        await GoesOnAsync(copy);
    }

    [Fact]
    public async Task An_actor_that_starts_during_the_restore_waits_beyond_its_timeout_and_has_its_events()
    {
        await BackUpSourceAsync();
        var copy = await OpenAsync(akka: "akka.persistence.sharded-kv.timeout = 2s");

        var restore = copy.Node.Operator.RestoreAsync(FromBackup);
        await UntilHeldAsync(copy);
        var counted = CountAsync(copy.System);
        var refused = await copy.Node.Store.AskAsync(new Get(Key.FromText("owner")), TimeSpan.FromMilliseconds(50));
        var health = await copy.Node.HealthAsync();
        await restore;

        Assert.Equal(2, await counted);
        Assert.Contains("until the restore", Assert.IsType<Unavailable>(refused).Reason, StringComparison.Ordinal);
        Assert.IsType<NodeHealth.Serving>(health);
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task Actors_that_have_recovered_have_the_restored_state_at_their_next_message(bool overwrite)
    {
        await BackUpSourceAsync(source => new Diary(source.System, "diary").WriteAsync("a*b"));
        var copy = await OpenAsync();
        Diary[] actors = [new(copy.System, "diary"), .. Enumerable.Range(0, 16).Select(id => new Diary(copy.System, $"{id}"))];
        Assert.Equal("", string.Concat(await Task.WhenAll(actors.Select(actor => actor.ReadAsync()))));

        await copy.Node.Operator.RestoreAsync(FromBackup with { Overwrite = overwrite });

        Assert.Equal("a*b", await actors[0].ReadAsync());
        await Task.WhenAll(actors.Select(actor => actor.WriteAsync("c")));
    }

    [Fact]
    public async Task Events_are_never_mixed_and_other_keys_need_the_option()
    {
        await BackUpSourceAsync();
        var copy = await OpenAsync();
        await copy.Node.Store.PutAsync("cart", "lamp");
        await IsRefusedAsync(copy, overwrite: false, "not empty.*restore-on-start.*RestoreOptions.Overwrite");

        await copy.Node.Operator.RestoreAsync(FromBackup with { Overwrite = true });

        Assert.Equal("lamp", await copy.Node.Store.GetAsync<string>("cart"));
        await GoesOnAsync(copy);
        await IsRefusedAsync(copy, overwrite: true, "journal.*Nothing was changed.*restore-on-start", restored: "ann");
    }

    [Fact]
    public async Task An_interrupted_restore_keeps_the_application_waiting_across_a_restart_until_it_is_resumed()
    {
        await BackUpSourceAsync();
        var copy = await OpenAsync();
        var failure = await InterruptAsync(copy);
        await StopAsync();

        copy = new Application(await ReadyAsync(), Systems[^1]);
        var status = await copy.Node.Operator.StatusAsync(Patience);
        var other = await Assert.ThrowsAsync<BackupException>(
            () => copy.Node.Operator.RestoreAsync(FromBackup with { Paused = true }));
        var backup = await Assert.ThrowsAsync<BackupException>(
            () => copy.Node.Operator.BackUpAsync(new() { Directory = Folder.Sub("half") }));
        await copy.Node.Operator.RestoreAsync(FromBackup);

        Assert.Contains("waits for a restore", backup.Message, StringComparison.Ordinal);
        Assert.Contains("serves nothing until", failure.Message, StringComparison.Ordinal);
        Assert.Contains(status.Health!.Findings, finding => finding.Code == "restore-unfinished");
        Assert.Contains("same options", other.Message, StringComparison.Ordinal);
        await GoesOnAsync(copy);
    }

    [Fact]
    public async Task An_abandoned_restore_is_not_resumed_beside_the_application()
    {
        await BackUpSourceAsync();
        var copy = await OpenAsync();
        await InterruptAsync(copy);
        var held = (await copy.Node.Operator.KnownRecordAsync())!.HeldFor!;
        Assert.Null(await copy.Node.Origin.HoldAsync(held, isOn: false, default));
        await new Diary(copy.System, "newcomer").WriteAsync("a");

        foreach (var overwrite in (bool[])[false, true])
        {
            var refusal = await Assert.ThrowsAsync<BackupException>(
                () => copy.Node.Operator.RestoreAsync(FromBackup with { Overwrite = overwrite }));
            Assert.Matches("Nothing was changed.*restore-on-start", refusal.Message);
        }
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task A_paused_copy_sends_nothing_until_it_is_resumed(bool isAtStart)
    {
        await BackUpSourceAsync();
        var copy = await OpenAsync(
            isAtStart ? $"{Choose(Backup)}, backup.restore-paused-on-start = on, backup.target = \"\"" : "");
        if (!isAtStart)
        {
            var report = await copy.Node.Operator.RestoreAsync(FromBackup with { Paused = true });
            Assert.Matches("restored paused.*'q'.*'mail'", Assert.Single(report.Warnings));
        }

        await GoesOnAsync(copy);

        var unknown = new ReminderInbox("unknown").Start(copy.System);
        await DoubleSpec.UntilAsync(() => unknown.IsPausedAsync());
        Assert.True((await copy.Projections.GetStatusAsync("mail"))!.IsPaused);
        Assert.Equal((0, 0), (copy.Inbox.Count, copy.Mail.Count));
        await copy.Queue.ResumeAsync();
        await copy.Projections.ResumeAsync("mail");
        Assert.Equal("due", (await copy.Inbox.AnswerAsync()).Name);
        await copy.Projections.WaitAsync("mail", Patience);
        Assert.Equal(["counter"], copy.Mail);
    }

    [Fact]
    public async Task A_single_backup_in_the_settings_never_hides_the_later_points_of_its_copy()
    {
        await BackUpSourceAsync();
        await BackUpAndLoseAsync(await ReadyAsync(Choose(Backup)), "bob");

        await ReasonAsync(Start(Choose(Backup)).Store, "has backups too");
        await StopAsync();

        Assert.Equal("bob", await (await ReadyAsync(On)).Store.GetAsync<string>("owner"));
    }

    private static Task UntilHeldAsync(Application copy) =>
        DoubleSpec.UntilAsync(() => Task.FromResult(KvReadiness.IsRestoring(copy.Node.Store)));

    private static Task Note(ConcurrentQueue<string> sent, EventEnvelope envelope)
    {
        sent.Enqueue(envelope.PersistenceId);
        return Task.CompletedTask;
    }

    /// <summary>Checks that the copy has the source's events and read model, and counts one more event once.</summary>
    private static async Task GoesOnAsync(Application copy)
    {
        Assert.Equal(2, await CountAsync(copy.System));
        await copy.Projections.WaitAsync("totals", Patience);
        Assert.Equal(Events + 2, await copy.Node.Store.GetAsync<int>("totals/all"));
        Assert.Equal(Entities, await Totals.FindAsync(copy.Node.Store, ByCount.Is(EventsEach)).CountAsync());
        Assert.Equal(
            CollectionLayout.Local, (await Totals.In(copy.Node.Store).ReadDefinitionAsync(default))!.Layout);
        Assert.All(await copy.Projections.ListAsync(), status => Assert.Null(status.Warning ?? status.Error));
        Assert.NotNull(await copy.Queue.FindAsync("later"));
    }

    /// <summary>The backup becomes unreadable after it was verified.</summary>
    private async Task<BackupException> InterruptAsync(Application copy)
    {
        var restore = copy.Node.Operator.RestoreAsync(FromBackup);
        await UntilHeldAsync(copy);
        Directory.Move(Backup, Folder.Sub("unmounted"));
        var failure = await Assert.ThrowsAsync<BackupException>(() => restore);
        Directory.Move(Folder.Sub("unmounted"), Backup);
        return failure;
    }

    private async Task IsRefusedAsync(Application copy, bool overwrite, string pattern, string? restored = null)
    {
        var refusal = await Assert.ThrowsAsync<BackupException>(
            () => copy.Node.Operator.RestoreAsync(FromBackup with { Overwrite = overwrite }));

        Assert.Matches(pattern, refusal.Message);
        Assert.Equal(restored, await copy.Node.Store.GetAsync<string>("owner"));
    }

    /// <summary>The source has two reminders, of which one is due.</summary>
    private async Task BackUpSourceAsync(Func<Application, Task>? atLast = null)
    {
        var source = await OpenAsync(delivers: false);
        await Task.WhenAll(Enumerable.Range(0, Entities).Select(id => new JournalDriver(source.System, $"p{id}"))
            .Select(journal => journal.WriteTogether(journal.Events(1, EventsEach))));
        await CountAsync(source.System);
        await source.Projections.WaitAsync("mail", Patience);
        await source.Queue.SetAsync("due", "now", KvSchedule.After(TimeSpan.Zero));
        await source.Queue.SetAsync("later", "tomorrow", KvSchedule.After(TimeSpan.FromDays(1)));
        await source.Node.Store.PutAsync("owner", "ann");
        await (atLast?.Invoke(source) ?? Task.CompletedTask);
        await source.Node.Operator.BackUpAsync(new() { Directory = Backup });
        await LoseAsync();
    }

    private async Task<Application> OpenAsync(string settings = "", string akka = "", bool delivers = true)
    {
        var application = new Application(Start(settings, akka: akka), Systems[^1], delivers);
        await application.Node.Store.WaitUntilReadyAsync(Patience);
        await application.Projections.WaitAsync("totals", Patience);
        await application.Projections.GetStatusAsync("mail");
        return application;
    }

    private sealed record Total(int Count);

    private sealed class Application
    {
        public Application(ShardedKvExtension node, ActorSystem system, bool delivers = true)
        {
            (Node, System, Projections) = (node, system, ShardedKvPersistence.Get(system).Projections);
            Queue = delivers ? Inbox.Start(system) : new KvReminders(system, "q");
            Projections.Start(KvProjection.AtLeastOnce("mail", null, (one, _) => Note(Mail, one)));
            Projections.Start(new("totals", null, AddAsync) { ReadModelPrefix = "totals/" });
        }

        public ShardedKvExtension Node { get; }

        public ActorSystem System { get; }

        public KvProjections Projections { get; }

        public KvReminders Queue { get; }

        public ReminderInbox Inbox { get; } = new();

        public ConcurrentQueue<string> Mail { get; } = new();

        /// <summary>The offset at which a rebuild stands still.</summary>
        public long HoldsReplayAt { get; set; } = long.MaxValue;

        private async Task AddAsync(EventEnvelope one, KvTransaction transaction)
        {
            await Task.Delay(one.IsReplay() && ((Sequence)one.Offset).Value >= HoldsReplayAt ? Timeout.Infinite : 0);
            transaction.Put("totals/all", await transaction.GetAsync<int>("totals/all") + 1);
            var before = await Totals.GetAsync(transaction, one.PersistenceId);
            await Totals.PutAsync(transaction, one.PersistenceId, new((before?.Count ?? 0) + 1));
        }
    }
}
