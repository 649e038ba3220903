using Akka.Persistence.Query;
using Akka.Streams.Dsl;
using ShardedKv.Testing.Journals;

namespace ShardedKv.Persistence.Tests;

public sealed class QueryTests : NodeSpec
{
    [Fact]
    public async Task Events_of_all_ids_come_in_the_order_of_their_acknowledgement_live_and_after_a_restart()
    {
        var live = AllOf(Queries.AllEvents(Offset.NoOffset()).Take(60));
        var liveTag = AllOf(Queries.EventsByTag("even", Offset.NoOffset()).Take(30));
        var liveIds = AllOf(Queries.PersistenceIds().Take(10));
        var liveOne = AllOf(Queries.EventsByPersistenceId("p3", 2, 6));
        var written = new List<(string, long)>();
        for (var number = 1; number <= 6; number++)
        {
            foreach (var id in Enumerable.Range(0, 10).Select(id => $"p{id}"))
            {
                var journal = new JournalDriver(System, id);
                await journal.Write(Tagged(journal, number, "any", number % 2 == 0 ? "even" : "odd"));
                written.Add((id, number));
            }
        }

        var even = written.Where(one => one.Item2 % 2 == 0).ToArray();
        Assert.Equal(written, Names(await live));
        Assert.Equal(even, Names(await liveTag));
        Assert.Equal(written.Take(10).Select(one => one.Item1), await liveIds);
        Assert.Equal([2L, 3, 4, 5, 6], (await liveOne).Select(envelope => envelope.SequenceNr));
        var resume = (await liveTag)[11].Offset;

        await Reopen();
        Assert.Equal(written, Names(await AllOf(Queries.CurrentAllEvents(Offset.NoOffset()))));
        Assert.Equal(even[12..], Names(await AllOf(Queries.CurrentEventsByTag("even", resume))));
        Assert.Equal(even[^3..], Names(await AllOf(Queries.CurrentEventsByTag("even", new FromEnd(3)))));
        Assert.Empty(await AllOf(Queries.CurrentEventsByTag("none", Offset.NoOffset())));
        Assert.Empty(await AllOf(Queries.CurrentEventsByPersistenceId("p3", 0, 0)));
        Assert.Equal(["any", "odd"], (await AllOf(Queries.CurrentEventsByPersistenceId("p3", 1, 1)))[0].Tags);
    }

    private static IEnumerable<(string, long)> Names(EventEnvelope[] envelopes) =>
        envelopes.Select(envelope => (envelope.PersistenceId, envelope.SequenceNr));
}
