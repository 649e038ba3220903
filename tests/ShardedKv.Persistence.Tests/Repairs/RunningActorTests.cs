using Akka.Actor;
using Akka.Persistence;
using ShardedKv.Core.Entities;
using ShardedKv.Core.Requests;
using ShardedKv.Persistence.Access;
using ShardedKv.Persistence.Formats;
using ShardedKv.Persistence.Tests.Entities;

namespace ShardedKv.Persistence.Tests.Repairs;

/// <summary>The first message after a repair sees its result, and no message sees half of it.</summary>
public sealed class RunningActorTests : DoubleSpec
{
    private static readonly IndexKeys Index = new JournalKeys("default", 16).Index;

    private Support Support => new(Store);

    [Fact]
    public async Task The_same_actor_has_the_state_of_each_repair_and_goes_on()
    {
        var (actor, other) = (await new Diary(Start(), "a").WriteAsync("a*b"), await new Diary(System, "b").WriteAsync("x"));
        var early = await Support.ExportAsync("a");
        await actor.WriteAsync("c");
        var late = await Support.ExportAsync("a");

        await Support.EraseAsync("a");
        Assert.Equal("", await actor.ReadAsync());
        await Support.ImportAsync(early);
        Assert.Equal("a*b", await actor.ReadAsync());
        await Support.ImportAsync(late);
        Assert.Equal("a*bc", await actor.ReadAsync());
        await Support.ImportAsync(early, "replace");
        Assert.Equal("a*bd", await (await actor.WriteAsync("d")).ReadAsync());
        await ShardedKvPersistence.Get(Start()).ReadJournal.EraseAsync(["a"]);

        Assert.Equal(("e", "x"), (await (await actor.WriteAsync("e")).ReadAsync(), await other.ReadAsync()));
        Assert.Equal(["a", "b"], (await AllOf(Queries.CurrentPersistenceIds())).Order());
    }

    [Fact]
    public async Task A_repair_waits_for_a_slow_process_but_only_once_for_one_that_has_crashed()
    {
        var (slow, crashed) = (new LevelStore(Store), new LevelStore(Store));
        var actor = await new Diary(Start(store: slow), "a").WriteAsync("a");
        await new Diary(Start(store: crashed), "b").WriteAsync("b");
        slow.After = request => Task.Delay(request is Watch watch && watch.Range == Index.RepairNews ? 500 : 0);
        var export = await Support.ExportAsync("a");
        await Support.EraseAsync("a");
        Assert.Equal("", await actor.ReadAsync());

        await Support.ImportAsync(export);
        Assert.Equal("a", await actor.ReadAsync());

        crashed.Instead = _ => new Unavailable("it has crashed");
        await Support.EraseAsync("a");
        Assert.Equal(2, await Store.ScanAsync(new Scan(Index.RepairNews)).CountAsync());
    }

    [Fact]
    public async Task A_process_that_has_missed_the_news_restarts_its_actor_when_it_is_back()
    {
        var link = new LevelStore(Store);
        var actor = await new Diary(Start(store: link), "a").WriteAsync("a");
        link.Instead = _ => new Unavailable("it is cut off");
        await Support.EraseAsync("a");
        Assert.Equal("a", await actor.ReadAsync());

        link.Instead = _ => null;

        await UntilAsync(async () => await actor.ReadAsync() == "");
    }

    [Fact]
    public async Task A_reader_sees_only_the_old_and_the_new_state()
    {
        var actor = await new Diary(Start(), "a").WriteAsync("ab*cd");
        var export = await Support.ExportAsync("a");
        await actor.WriteAsync("e");
        var slow = new LevelStore(Store) { After = request => Task.Delay(request.IsWrite ? 30 : 0) };

        var (seen, elsewhere) = (new List<string>(), Start());
        for (var repair = new Support(slow).ImportAsync(export, "replace"); !repair.IsCompleted; await Task.Delay(1))
        {
            var fresh = new Diary(elsewhere, "a");
            seen.AddRange(await actor.ReadAsync(), await fresh.ReadAsync());
            await fresh.Actor.GracefulStop(Patience);
        }

        Assert.Empty(seen.Except(["abcde", "ab*cde", "ab*cd"]));
        Assert.Equal("ab*cd", await actor.ReadAsync());
    }

    [Fact]
    public async Task After_an_interruption_nobody_gets_half_of_the_entity_until_the_repair_is_repeated()
    {
        await new Diary(Start("akka.persistence.sharded-kv.timeout = 1s"), "a").WriteAsync("ab*cd");
        var export = await Support.ExportAsync("a");
        var broken = new LevelStore(Store)
        {
            Instead = request => request is WriteEntities write
                && EntityBatch.TryDecode(write.Encoded)!.Writes[0].Change == EntityChange.Events
                    ? new Rejected(RejectReason.Forbidden, "no")
                    : null,
        };
        await Assert.ThrowsAsync<KvPersistenceException>(() => new Support(broken).ImportAsync(export, "replace"));

        var refusal = await Snapshots.Ask<LoadSnapshotFailed>(
            new LoadSnapshot("a", SnapshotSelectionCriteria.Latest, long.MaxValue), Patience);
        Assert.Contains("run it again", refusal.Cause.Message, StringComparison.Ordinal);
        await Assert.ThrowsAnyAsync<Exception>(async () => await Support.ExportAsync("a"));
        var calls = new StoreCalls(Store, Patience, CancellationToken.None);
        var first = await JobSurvey.ReadAsync(calls, now: 0);
        Assert.Empty(first.Findings());
        var later = await JobSurvey.ReadAsync(calls, TimeSpan.TicksPerMinute, first);
        Assert.Equal("repair-unfinished", Assert.Single(later.Findings()).Code);

        await Support.ImportAsync(export);
        Assert.Equal("ab*cd", await new Diary(System, "a").ReadAsync());
        Assert.Null(await calls.FirstAsync(new Scan(new JournalKeys("default", 16).Index.AllRepairing)));
    }

    [Fact]
    public async Task The_news_of_an_old_snapshot_does_not_delete_the_restored_events()
    {
        using var gate = new ManualResetEventSlim();
        var actor = Start().ActorOf(Props.Create(() => new Tidy(gate)));
        await actor.Ask<long>("write", Patience);
        var export = await Support.ExportAsync("a");
        await actor.Ask<long>("save", Patience);
        await UntilAsync(async () => (await Support.ExportAsync("a")).Count > export.Count);

        // The news of the snapshot is in its mailbox when the repair begins.
        var repair = Support.ImportAsync(export, "replace");
        await Task.Delay(500);
        gate.Set();
        await repair;

        await actor.Ask<long>("write", Patience);
        await Task.Delay(200);
        Assert.Equal([1, 2], (await Support.ExportAsync("a")).Select(line => line.Event?.SequenceNr).OfType<long>());
    }

    /// <summary>Deletes the events that a snapshot covers, and stands still after it has asked for one.</summary>
    private sealed class Tidy : ReceivePersistentActor
    {
        public Tidy(ManualResetEventSlim gate)
        {
            RecoverAny(_ => { });
            Command<string>(order => order == "write", order => Persist(order, _ => Sender.Tell(LastSequenceNr)));
            Command<string>(_ =>
            {
                SaveSnapshot("state");
                Sender.Tell(LastSequenceNr);
                gate.Wait(Patience);
            });
            Command<SaveSnapshotSuccess>(saved => DeleteMessages(saved.Metadata.SequenceNr));
        }

        public override string PersistenceId => "a";
    }
}
