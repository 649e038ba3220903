using Akka.Persistence;
using Akka.Persistence.Query;
using ShardedKv.Actors;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Testing.Journals;

namespace ShardedKv.Persistence.Tests;

public sealed class JournalTests : NodeSpec
{
    [Fact]
    public async Task A_second_writer_fails_even_after_a_rejection_has_used_up_its_number()
    {
        var (one, late, rejected) = (new JournalDriver(System, "a"), new JournalDriver(System, "a"), new JournalDriver(System, "a"));
        await one.Write(one.Event(1));
        Assert.IsType<WriteMessageRejected>((await rejected.Send(new AtomicWrite(rejected.Event(2, new Unserializable()))))[1]);
        await one.Write(one.Event(2));

        Assert.IsType<WriteMessageFailure>((await late.Send(new AtomicWrite(late.Event(2, "other"))))[1]);
        Assert.IsType<WriteMessageFailure>((await late.Send(new AtomicWrite(late.Event(3, "other"))))[1]);
        Assert.IsType<WriteMessageFailure>((await rejected.Send(new AtomicWrite(rejected.Event(3, "other"))))[1]);
        await one.ExpectEvents([1, 2], highest: 2);
    }

    [Fact]
    public async Task Only_the_write_that_does_not_serialize_is_rejected_and_events_may_follow_a_gap()
    {
        var journal = new JournalDriver(System, "a");
        var answers = await journal.Send(
            new AtomicWrite(journal.Event(6)), new AtomicWrite(journal.Event(7, new Unserializable())), new AtomicWrite(journal.Event(8)));

        Assert.Equal([false, false, true, false], answers.Select(answer => answer is WriteMessageRejected));
        await Reopen();
        await new JournalDriver(System, "a").ExpectEvents([6, 8], highest: 8);
    }

    [Fact]
    public async Task A_write_beyond_the_size_of_a_transaction_is_stored_whole_and_can_be_deleted_in_part()
    {
        var journal = new JournalDriver(System, "a");
        Persistent[] events = [.. Enumerable.Range(1, 3000).Select(number => journal.Event(number, $"{number}".PadRight(1000)))];
        await journal.WriteTogether(events);
        await journal.Delete(1200);

        var left = events[1200..].Select(persistent => persistent.Payload).ToArray();
        Assert.Equal(left, (await journal.Replay()).Events.Select(persistent => persistent.Payload));
        var envelopes = await AllOf(Queries.CurrentAllEvents(Offset.NoOffset()));
        Assert.Equal(left, envelopes.Select(envelope => envelope.Event));
        Assert.Equal(Offset.Sequence(1201), envelopes[0].Offset);
    }

    [Fact]
    public async Task Ordinary_requests_neither_see_nor_change_the_journal()
    {
        var journal = new JournalDriver(System, "a");
        await journal.Write(journal.Event(1));
        var (store, head) = (ShardedKvExtension.Get(System).Store, ShardedKvPersistence.Get(System).KeyOf("a"));
        var start = Assert.IsType<Watched>(await store.AskAsync(new Watch(KeyRange.All)));
        await journal.Write(journal.Event(2));

        Assert.IsType<Rejected>(await store.AskAsync(new Put(head, new byte[8])));
        Assert.IsType<Rejected>(await store.AskAsync(new Batch([new Delete(head)])));
        Assert.Equal(new RangeDeleted(0), await store.AskAsync(DeleteRange.All));
        Assert.Empty(Assert.IsType<Scanned>(await store.AskAsync(new Scan(KeyRange.All))).Rows);
        var news = await store.AskAsync(new Watch(KeyRange.All) { From = start.Next }, TimeSpan.FromMilliseconds(500));
        Assert.False(news is Watched { Changes.IsEmpty: false }, $"{news}");
        await journal.ExpectEvents([1, 2], highest: 2);
    }

    [Fact]
    public async Task A_cluster_that_hashes_whole_keys_is_refused_with_the_remedy()
    {
        await Reopen(Hocon + "sharded-kv.limits.hashing = whole-key");
        var journal = new JournalDriver(System, "a");

        var failure = Assert.IsType<WriteMessagesFailed>((await journal.Send(new AtomicWrite(journal.Event(1))))[0]);
        Assert.Contains("hashing = tag", failure.Cause.Message, StringComparison.Ordinal);
    }
}
