using Akka.Persistence.Query;
using Akka.Streams.Dsl;
using ShardedKv.Testing.Journals;
using ShardedKv.TestKit;

namespace ShardedKv.Persistence.Tests;

[Trait("Category", "Long")]
public sealed class FailoverTests
{
    private const int Ids = 20;
    private const int Events = 30;

    [Fact]
    public async Task No_write_fails_and_no_offset_is_skipped_when_a_shard_moves_and_the_indexing_node_is_killed()
    {
        await using var cluster = await KvTestCluster.StartAsync(3, options => options.Config = NodeSpec.Plugins);
        await ShardedKvPersistence.Get(cluster[0].System).ReadJournal.CurrentPersistenceIds().RunWith(Sink.Ignore<string>(), cluster[0].System);
        var first = new JournalDriver(cluster[0].System, "first");
        await first.Write(first.Event(1));
        var system = cluster[1].System;
        var log = new KvProjection("log", tag: null, ProjectionSpec.AppendAsync) { Slices = 2 };
        ShardedKvPersistence.Get(cluster[0].System).Projections.Start(log);
        await ShardedKvPersistence.Get(cluster[0].System).Projections.WaitAsync("log", TimeSpan.FromSeconds(90));
        ShardedKvPersistence.Get(system).Projections.Start(log);
        var live = ShardedKvPersistence.Get(system).ReadJournal.AllEvents(Offset.NoOffset())
            .Take((Ids * Events) + 1).RunWith(Sink.Seq<EventEnvelope>(), system);
        JournalDriver[] journals = [.. Enumerable.Range(0, Ids).Select(id => new JournalDriver(cluster[1 + (id % 2)].System, $"p{id}"))];

        await Task.WhenAll(WriteAsync(1), cluster.MoveAsync(ShardedKvPersistence.Get(system).KeyOf("p0")));
        await Task.WhenAll(WriteAsync(11), cluster[0].KillAsync());
        await WriteAsync(21);

        var envelopes = await live.WaitAsync(TimeSpan.FromSeconds(90));
        var numbers = Enumerable.Range(1, Events).Select(number => (long)number).ToArray();
        Assert.Equal(Enumerable.Range(1, envelopes.Count).Select(offset => Offset.Sequence(offset)), envelopes.Select(envelope => envelope.Offset));
        Assert.All(
            envelopes.Skip(1).GroupBy(envelope => envelope.PersistenceId, envelope => envelope.SequenceNr),
            ofOne => Assert.Equal(numbers, ofOne));
        await Task.WhenAll(journals.Select(journal => journal.ExpectEvents(numbers, Events)));
        await ShardedKvPersistence.Get(system).Projections.WaitAsync("log", TimeSpan.FromSeconds(90));
        Assert.Equal(
            Enumerable.Repeat(ProjectionSpec.Numbers(Events), Ids),
            await cluster[1].Store.ScanAsync<string>("log/p").Select(entry => entry.Value).ToListAsync());

        Task WriteAsync(int from) => Task.WhenAll(journals.Select(async journal =>
        {
            for (var number = from; number < from + 10; number++)
            {
                await journal.Write(journal.Event(number));
            }
        }));
    }
}
