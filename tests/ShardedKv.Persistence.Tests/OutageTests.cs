using Akka.Actor;
using Akka.Persistence;
using Akka.Persistence.Query;
using Akka.Streams.Dsl;
using ShardedKv.Actors.Threads;
using ShardedKv.Core.Entities;
using ShardedKv.Core.Requests;
using ShardedKv.Persistence.Formats;
using ShardedKv.Testing.Journals;

namespace ShardedKv.Persistence.Tests;

/// <summary>One partition of the journal is unavailable.</summary>
public sealed class OutageTests : DoubleSpec
{
    private static readonly JournalKeys Keys = new("default", 16);

    [Fact]
    public async Task Other_actors_are_answered_while_a_write_waits_for_its_shard()
    {
        var outage = new Outage(Store);
        var (waiting, other) = (new JournalDriver(Start(store: outage), IdsIn(0).First()), new JournalDriver(System, IdsIn(1).First()));
        var live = AllOf(Queries.AllEvents(Offset.NoOffset()).Take(2));
        await AllOf(Queries.CurrentPersistenceIds());
        outage.IsOn = true;

        var write = waiting.Write(waiting.Event(1));
        await other.Write(other.Event(1));
        Assert.False(write.IsCompleted);
        Assert.Equal(PersistenceHealthStatus.Degraded, await HealthAsync());

        outage.IsOn = false;
        await write;
        Assert.Equal(2, (await live).Length);
        Assert.Equal(PersistenceHealthStatus.Healthy, await HealthAsync());
    }

    [Fact]
    public async Task Many_failures_in_one_shard_do_not_open_the_circuit_breaker()
    {
        var outage = new Outage(Store);
        var other = new JournalDriver(Start("akka.persistence.sharded-kv.timeout = 3s", outage), IdsIn(1).First());
        await other.Write(other.Event(1));
        outage.IsOn = true;

        await Task.WhenAll(IdsIn(0).Take(30).Select(async id =>
        {
            var (journal, probe) = (new JournalDriver(System, id), new Probe(System));
            var write = journal.Send(new AtomicWrite(journal.Event(1)));
            journal.Journal.Tell(new ReplayMessages(1, 1, 1, id, probe.Ref));
            Assert.IsType<WriteMessagesFailed>((await write)[0]);
            await probe.Expect<ReplayMessagesFailure>();
        }));

        await other.Write(other.Event(2));
        await other.ExpectEvents([1, 2], highest: 2);
    }

    [Fact]
    public async Task Other_actors_recover_while_more_than_akkas_permits_wait_for_their_shard()
    {
        var outage = new Outage(Store);
        var other = new JournalDriver(Start("akka.persistence.sharded-kv.timeout = 1h", outage), IdsIn(1).First());
        await other.Write(other.Event(1));

        // Each actor blocks a thread while Akka creates the snapshot store, so a crowd would starve the other tests.
        await RecoverAsync(IdsIn(1).ElementAt(1));
        outage.IsOn = true;

        var actors = IdsIn(0).Take(60).Select(id => System.ActorOf(Props.Create(() => new Recovering(id, null))));
        IActorRef[] started = [.. actors];
        await Task.WhenAll(started.Select(actor => actor.Ask<ActorIdentity>(new Identify(null), Patience)));
        var waiting = Task.WhenAll(started.Select(actor => actor.Ask<long>("last", Patience)));
        Assert.Equal(1, await RecoverAsync(IdsIn(1).First()));

        Assert.False(waiting.IsCompleted);
        outage.IsOn = false;
        await waiting;
    }

    [Fact]
    public async Task A_large_replay_keeps_its_turn_until_its_actor_has_taken_the_events()
    {
        Start("akka.persistence.max-concurrent-recoveries = 1");
        string[] ids = [.. IdsIn(0).Take(2)];
        foreach (var journal in ids.Select(id => new JournalDriver(System, id)))
        {
            await journal.Write(journal.Event(1, new string('e', 300_000)));
        }

        var hasBegun = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var mayEnd = new TaskCompletionSource();
        var began = TimeProvider.System.GetTimestamp();
        var slow = RecoverAsync(ids[0], () =>
        {
            hasBegun.SetResult();
            mayEnd.Task.Wait(Patience);
        });
        await hasBegun.Task.WaitAsync(Patience);
        var next = RecoverAsync(ids[1]);
        await next.EndsWithinAsync(TimeSpan.FromMilliseconds(300));

        // The turn ends by itself after some seconds, which a busy machine may take for the lines above.
        Assert.True(!next.IsCompleted || TimeProvider.System.GetElapsedTime(began) > TimeSpan.FromSeconds(4));
        mayEnd.SetResult();
        Assert.Equal((1, 1), (await slow, await next));
    }

    [Fact]
    public async Task Writes_that_wait_for_their_shard_leave_other_partitions_a_share_of_the_pending_bytes()
    {
        var outage = new Outage(Store);
        var system = Start("akka.persistence.sharded-kv { timeout = 1h, pending-size-max = 1MiB }", outage);
        var other = new JournalDriver(system, IdsIn(1).First());
        await other.Write(other.Event(1));
        outage.IsOn = true;

        var writes = IdsIn(0).Take(30).Select(id => new JournalDriver(system, id))
            .Select(journal => journal.Send(new AtomicWrite(journal.Event(1, new byte[50_000])))).ToList();
        await UntilAsync(() => Task.FromResult(writes.Count(write => write.IsCompleted) >= 10));

        await other.Write(other.Event(2, new byte[60_000]));
        outage.IsOn = false;
        Assert.Equal(10, (await Task.WhenAll(writes)).Count(answers => answers[0] is WriteMessagesFailed));
    }

    /// <returns>The number of the actor's last event.</returns>
    private Task<long> RecoverAsync(string id, Action? replayed = null) =>
        System.ActorOf(Props.Create(() => new Recovering(id, replayed))).Ask<long>("last", Patience);

    private static IEnumerable<string> IdsIn(int partition) =>
        Enumerable.Range(0, 10_000).Select(number => $"id-{number}").Where(id => Keys.Of(id).Partition.Number == partition);

    private async Task<PersistenceHealthStatus> HealthAsync() =>
        (await Akka.Persistence.Persistence.Instance.Apply(System).CheckJournalHealthAsync(ShardedKvPersistence.JournalPluginId)).Status;

    private sealed class Recovering : ReceivePersistentActor
    {
        public Recovering(string id, Action? replayed)
        {
            PersistenceId = id;
            Recover<string>(_ => replayed?.Invoke());
            CommandAny(_ => Sender.Tell(LastSequenceNr));
        }

        public override string PersistenceId { get; }
    }

    private sealed class Outage(IKvStore store) : IKvStore
    {
        private static readonly string Tag = Text(Keys.Partitions[0].Tip).Split('{', '}')[1];

        public bool IsOn { get; set; }

        public Task<KvReply> AskAsync(KvRequest request, TimeSpan? deadline = null, CancellationToken cancellation = default) =>
            IsOn && request is Get or Transaction or WriteEntities or RecoverEntity
            && Text(request.Key).Contains($"{{{Tag}}}", StringComparison.Ordinal)
                ? Task.FromResult<KvReply>(new Unavailable("the shard has no leader"))
                : store.AskAsync(request, deadline, cancellation);

        private static string Text(Core.Keys.Key key) => global::System.Text.Encoding.Latin1.GetString(key.Span);
    }
}
