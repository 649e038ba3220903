using Akka.Persistence.Journal;
using Akka.Persistence.Query;
using Akka.Streams;
using Akka.Streams.Dsl;
using ShardedKv.Testing.Journals;

namespace ShardedKv.Persistence.Tests;

public sealed class QueryContractTests : DoubleSpec
{
    [Theory]
    [InlineData("id")]
    [InlineData("tag")]
    [InlineData("all")]
    public async Task A_current_query_that_waits_for_demand_leaves_out_what_is_written_meanwhile(string kind)
    {
        var journal = new JournalDriver(System, "a");
        await WriteAsync(journal, 1, 150);
        var queue = Current(kind).RunWith(Sink.Queue<EventEnvelope>().WithAttributes(Attributes.CreateInputBuffer(1, 1)), System);
        List<EventEnvelope> envelopes = [(await queue.PullAsync().WaitAsync(Patience)).Value];

        await WriteAsync(journal, 151, 160);
        Assert.Equal(160, (await AllOf(Current(kind))).Length);

        while (await queue.PullAsync().WaitAsync(Patience) is { HasValue: true } next)
        {
            envelopes.Add(next.Value);
        }

        Assert.Equal(Enumerable.Range(1, 150), envelopes.Select(envelope => (int)envelope.SequenceNr));
        Assert.All(envelopes, envelope => Assert.True(envelope.Timestamp > 0));
    }

    [Fact]
    public async Task A_current_query_emits_only_what_is_asked_for_and_completes_without_further_demand()
    {
        await WriteAsync(new JournalDriver(System, "a"), 1, 3);
        var probe = new Probe(System);

        // This sink asks for one element for each acknowledgement.
        Current("id").Select(envelope => envelope.Event)
            .RunWith(Sink.ActorRefWithAck<object>(probe.Ref, "start", "next", "end").WithAttributes(Attributes.CreateInputBuffer(1, 1)), System);
        foreach (var expected in new[] { "start", "e-1", "e-2", "e-3" })
        {
            await probe.Expect(expected);
            probe.LastSender.Tell("next", probe.Ref);
        }

        await probe.Expect("end");
    }

    [Theory]
    [InlineData(0, long.MaxValue, new long[] { 3, 4, 5 })]
    [InlineData(4, 4, new long[] { 4 })]
    [InlineData(0, 0, new long[0])]
    [InlineData(1, 2, new long[0])]
    [InlineData(5, 4, new long[0])]
    public async Task A_query_by_id_has_inclusive_bounds_and_no_deleted_events(long from, long to, long[] expected)
    {
        var journal = new JournalDriver(System, "a");
        await WriteAsync(journal, 1, 5);
        await journal.Delete(2);

        Assert.Equal(expected, await AllOf(Queries.CurrentEventsByPersistenceId("a", from, to).Select(envelope => envelope.SequenceNr)));
        Assert.Equal(expected, await AllOf(Queries.EventsByPersistenceId("a", from, Math.Min(to, 5)).Select(envelope => envelope.SequenceNr)));
    }

    [Fact]
    public async Task Resuming_from_any_offset_gives_exactly_what_follows_even_within_one_write()
    {
        foreach (var journal in new JournalDriver[] { new(System, "a"), new(System, "{b}/c"), new(System, "d") })
        {
            await journal.WriteTogether([.. Enumerable.Range(1, 3).Select(number => journal.Event(number, new Tagged("e", number == 2 ? ["x"] : ["x", "y"])))]);
        }

        foreach (var query in new Func<Offset, Source<EventEnvelope, Akka.NotUsed>>[] { Queries.CurrentAllEvents, offset => Queries.CurrentEventsByTag("y", offset) })
        {
            var all = await AllOf(query(Offset.NoOffset()).Select(envelope => (envelope.Offset, envelope.PersistenceId, envelope.SequenceNr)));
            Assert.InRange(all.Length, 6, 9);
            foreach (var (place, seen) in all.Index())
            {
                Assert.Equal(all[(place + 1)..], await AllOf(query(seen.Offset).Select(envelope => (envelope.Offset, envelope.PersistenceId, envelope.SequenceNr))));
            }
        }
    }

    [Fact]
    public async Task The_current_queries_of_an_empty_journal_complete()
    {
        Assert.Empty(await AllOf(Queries.CurrentPersistenceIds()));
        Assert.Empty(await AllOf(Current("id").Concat(Current("tag")).Concat(Current("all"))));
    }

    private static Task WriteAsync(JournalDriver journal, int from, int to) =>
        journal.Write([.. Enumerable.Range(from, to - from + 1).Select(number => journal.Event(number, new Tagged($"e-{number}", ["x"])))]);

    private Source<EventEnvelope, Akka.NotUsed> Current(string kind) => kind switch
    {
        "id" => Queries.CurrentEventsByPersistenceId("a", 0, long.MaxValue),
        "tag" => Queries.CurrentEventsByTag("x", Offset.NoOffset()),
        _ => Queries.CurrentAllEvents(Offset.NoOffset()),
    };
}
