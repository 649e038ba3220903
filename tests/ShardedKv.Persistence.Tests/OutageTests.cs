using Akka.Actor;
using Akka.Persistence;
using Akka.Persistence.Query;
using Akka.Streams.Dsl;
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

    private static IEnumerable<string> IdsIn(int partition) =>
        Enumerable.Range(0, 10_000).Select(number => $"id-{number}").Where(id => Keys.Of(id).Partition.Number == partition);

    private async Task<PersistenceHealthStatus> HealthAsync() =>
        (await Akka.Persistence.Persistence.Instance.Apply(System).CheckJournalHealthAsync(ShardedKvPersistence.JournalPluginId)).Status;

    private sealed class Outage(IKvStore store) : IKvStore
    {
        private static readonly string Tag = Text(Keys.Partitions[0].Tip).Split('{', '}')[1];

        public bool IsOn { get; set; }

        public Task<KvReply> AskAsync(KvRequest request, TimeSpan? deadline = null, CancellationToken cancellation = default) =>
            IsOn && request is Get or Transaction && Text(request.Key).Contains($"{{{Tag}}}", StringComparison.Ordinal)
                ? Task.FromResult<KvReply>(new Unavailable("the shard has no leader"))
                : store.AskAsync(request, deadline, cancellation);

        private static string Text(Core.Keys.Key key) => global::System.Text.Encoding.Latin1.GetString(key.Span);
    }
}
