using System.Collections.Concurrent;
using Akka;
using Akka.Persistence.Journal;
using Akka.Persistence.Query;
using Akka.Streams.Dsl;
using ShardedKv.Testing.Journals;

namespace ShardedKv.Persistence.Tests;

/// <summary>An adapter makes an event of each letter of a stored text.</summary>
public sealed class SplitEventTests : DoubleSpec
{
    internal static readonly string Hocon = $$"""
        akka.persistence.journal.sharded-kv {
          event-adapters.letters = "{{typeof(Letters).AssemblyQualifiedName}}"
          event-adapter-bindings { "System.String" = letters }
        }
        """;

    [Theory]
    [InlineData("all"), InlineData("current all"), InlineData("tag"), InlineData("current tag")]
    [InlineData("id"), InlineData("current id")]
    public async Task A_query_that_resumes_inside_a_split_event_gets_all_of_it(string kind)
    {
        await WriteAsync("ab", "c", "", "def", "z");

        var envelopes = await AllOf(After(0));
        var resumed = await Task.WhenAll(envelopes[..^1].Select(one => AllOf(After(OffsetOf(one)))));

        Assert.Equal(
            ["abcdefz", "cdefz", "defz", "defz", "defz", "z"],
            resumed.Select(rest => string.Concat(rest.Select(one => one.Event))));
        Assert.Equal([0L, 1, 2, 3, 3, 4, 5], envelopes.Select(OffsetOf));
        Assert.Equal([0, 1, 0, 0, 1, 2, 0], envelopes.Select(one => one.PartIndex()));

        Source<EventEnvelope, NotUsed> After(long offset) => (kind switch
        {
            "all" => Queries.AllEvents(Offset.Sequence(offset)),
            "current all" => Queries.CurrentAllEvents(Offset.Sequence(offset)),
            "tag" => Queries.EventsByTag("t", Offset.Sequence(offset)),
            "current tag" => Queries.CurrentEventsByTag("t", Offset.Sequence(offset)),
            "id" => Queries.EventsByPersistenceId("a", offset + 1, long.MaxValue),
            _ => Queries.CurrentEventsByPersistenceId("a", offset + 1, long.MaxValue),
        }).TakeWhile(one => one.Event is not 'z', inclusive: true);
    }

    [Fact]
    public async Task A_handler_tells_a_repeat_from_the_next_part_of_an_event()
    {
        await WriteAsync("abc", "d");
        var (seen, sent) = (new HashSet<(string, long, int)>(), new ConcurrentQueue<object>());
        var projections = ShardedKvPersistence.Get(System).Projections;

        projections.Start(KvProjection.AtLeastOnce("mail", "t", (envelope, _) =>
        {
            if (!seen.Add((envelope.PersistenceId, envelope.SequenceNr, envelope.PartIndex())))
            {
                return Task.CompletedTask;
            }

            sent.Enqueue(envelope.Event);
            return envelope.Event is 'b' ? throw new IOException("The answer was lost.") : Task.CompletedTask;
        }));
        await UntilAsync(() => Task.FromResult(sent.Contains('d')));

        Assert.Equal("abcd", string.Concat(sent));
    }

    private static long OffsetOf(EventEnvelope envelope) => ((Sequence)envelope.Offset).Value;

    private Task WriteAsync(params string[] texts)
    {
        var journal = new JournalDriver(Start(Hocon), "a");
        return journal.Write([.. texts.Select((text, index) => journal.Event(index + 1, new Tagged(text, ["t"])))]);
    }

    public sealed class Letters : IReadEventAdapter
    {
        public IEventSequence FromJournal(object evt, string manifest) =>
            EventSequence.Create(((string)evt).Cast<object>());
    }
}
