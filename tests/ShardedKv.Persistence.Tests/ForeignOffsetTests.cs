using System.Collections.Immutable;
using Akka.Persistence.Journal;
using Akka.Persistence.Query;
using Akka.Streams.Dsl;
using Google.Protobuf;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Persistence.Access;
using ShardedKv.Persistence.Formats;
using ShardedKv.Testing.Journals;
using ShardedKv.TestKit;

namespace ShardedKv.Persistence.Tests;

/// <summary>A query never skips events because its offset comes from other data.</summary>
public sealed class ForeignOffsetTests : DoubleSpec
{
    /// <summary>What <c>skv restore</c> adds to the revisions of a backup.</summary>
    private const long RestoreGap = 1_000_000_000_000;

    private const int Shards = 4;
    private const long ShardWidth = RoutingRange.EndMax / Shards;

    private static readonly IndexKeys Index = new JournalKeys("default", 16).Index;

    [Theory]
    [InlineData("all"), InlineData("current all"), InlineData("tag"), InlineData("current tag")]
    public async Task An_offset_above_the_highest_fails_the_query(string kind)
    {
        await WriteAsync(1, 3);
        var offset = Offset.Sequence(4);
        var query = kind switch
        {
            "all" => Queries.AllEvents(offset),
            "current all" => Queries.CurrentAllEvents(offset),
            "tag" => Queries.EventsByTag("x", offset),
            _ => Queries.CurrentEventsByTag("x", offset),
        };

        var failure = await Assert.ThrowsAsync<KvPersistenceException>(() => AllOf(query));

        Assert.Contains("the offset 4: its highest offset is 3.", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_offset_of_an_event_that_still_waits_for_the_index_is_accepted()
    {
        await WriteAsync(1, 1);
        await NumbersAfterAsync(0);

        await WriteAsync(2, 3);

        Assert.Equal([3L], await NumbersAfterAsync(2));
        Assert.Empty(await NumbersAfterAsync(3));
    }

    [Fact]
    public async Task After_a_restore_the_offset_of_a_lost_event_fails_however_many_events_follow()
    {
        await WriteAsync(1, 2);
        await RestoreAsync();

        await Assert.ThrowsAsync<KvPersistenceException>(() => NumbersAfterAsync(3));
        await WriteAsync(3, 5);
        var offsets = await AllOf(Queries.CurrentAllEvents(Offset.NoOffset()).Select(one => (Sequence)one.Offset));

        var failure = await Assert.ThrowsAsync<KvPersistenceException>(() => NumbersAfterAsync(3));
        Assert.Contains("jumped over that number", failure.Message, StringComparison.Ordinal);
        Assert.Equal([2L, 3, 4, 5], await NumbersAfterAsync(1));
        Assert.Equal([3L, 4, 5], await NumbersAfterAsync(2));
        Assert.Equal([4L, 5], await NumbersAfterAsync(offsets[2].Value));
        Assert.Equal(3, (await AllOf(Queries.CurrentAllEvents(new FromEnd(3)))).Length);
    }

    [Fact]
    public async Task After_a_restore_the_offset_of_a_deleted_event_stays_valid_and_no_new_event_is_skipped()
    {
        Start("akka.persistence.sharded-kv.index-cleaning-interval = 100ms");
        await WriteAsync(1, 2);
        await NumbersAfterAsync(0);
        await new JournalDriver(System, "a").Delete(2);
        var pages = new Scan(Index.EventPages);
        await UntilAsync(async () => await Store.AskAsync(pages) is Scanned { Rows.IsEmpty: true });
        await RestoreAsync();

        await WriteAsync(3, 5);

        Assert.Equal([3L, 4, 5], await NumbersAfterAsync(2));
        await Assert.ThrowsAsync<KvPersistenceException>(() => NumbersAfterAsync(4));
    }

    [Theory]
    [InlineData(true), InlineData(false)]
    public async Task A_query_resumes_inside_the_first_event_after_a_restore(bool isJumpRecorded)
    {
        await WriteAsync(1, 2);
        var store = await RestoreAsync(SplitEventTests.Hocon);
        var journal = new JournalDriver(System, "a");
        await journal.Write(journal.Event(3, new Tagged("ab", ["x"])));
        var part = (await AllOf(Queries.CurrentAllEvents(Offset.NoOffset())))[2];
        if (!isJumpRecorded)
        {
            var state = IndexState.Parser.ParseFrom(((Found)await store.AskAsync(new Get(Index.State))).Value.Span);
            state.Jumps.Clear();
            var calls = new StoreCalls(store, Patience, default);
            Assert.True(await calls.CommitAsync([], [new Put(Index.State, state.ToByteArray())]));
        }

        Assert.Equal([3L, 3], await NumbersAfterAsync(((Sequence)part.Offset).Value));
        await Assert.ThrowsAsync<KvPersistenceException>(() => NumbersAfterAsync(((Sequence)part.Offset).Value - 1));
    }

    private Task WriteAsync(int from, int to)
    {
        var journal = new JournalDriver(System, "a");
        return journal.Write([.. journal.Events(from, to).Select(one => one.WithPayload(new Tagged("e", ["x"])))]);
    }

    private async Task<IEnumerable<long>> NumbersAfterAsync(long offset) =>
        await AllOf(Queries.CurrentEventsByTag("x", Offset.Sequence(offset)).Select(envelope => envelope.SequenceNr));

    /// <summary>Copies the journal into a new store as a restore does, and starts an actor system on that.</summary>
    private async Task<IKvStore> RestoreAsync(string hocon = "")
    {
        await NumbersAfterAsync(0);
        await System.Terminate();
        var reserved = KeyRange.Prefix(Key.Of(Index.State.Memory[..16]));
        var rows = Assert.IsType<Scanned>(await Store.AskAsync(new Scan(reserved))).Rows;
        var floor = new Revision(rows.Max(row => row.Revision.Value) + RestoreGap);
        var restored = new KvTestRegion();
        for (var shard = 0; shard < Shards; shard++)
        {
            var range = new RoutingRange(ShardWidth * shard, ShardWidth * (shard + 1));
            ImmutableArray<BackupRow> own = [.. rows
                .Where(row => range.Contains(RoutingKey.Of(row.Key.Span, KeyHashing.Tag)))
                .Select(row => new BackupRow(row.Key, row.Revision, row.Value))];
            var restore = new Restore(new(Guid.NewGuid()), new ShardId(shard), range, floor, 0, false, own);
            Assert.IsType<Restored>(await restored.AskAsync(restore));
        }

        Start(hocon, restored);
        return restored;
    }
}
