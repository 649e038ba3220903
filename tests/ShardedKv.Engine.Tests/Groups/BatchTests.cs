using System.Text;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.HandOff;
using ShardedKv.Engine.Store;
using static ShardedKv.Engine.Tests.Groups.GroupUnderTest;

namespace ShardedKv.Engine.Tests.Groups;

public sealed class BatchTests
{
    private static readonly Key K = Key.FromText("k");
    private static readonly Key N = Key.FromText("n");

    [Fact]
    public void Operations_are_done_in_their_order_and_what_one_is_refused_keeps_no_other_back()
    {
        var group = Serving(shards: 1);
        group.Apply(Put(1, "k", "old"));
        var batch = Of(2, new Batch(
        [
            new Get(K), new Put(K, Text("new")), new Get(K), new CompareAndSet(K, IfValue("old"), Text("never")), new Increment(K), new Increment(N, 5),
            new Append(N, Text("0")), new Increment(N), new Get(Key.FromText("absent")), new Delete(K),
        ]));

        var done = group.Apply(batch);
        group.Reopen();

        Assert.Equal(
            new BatchDone(
            [
                new Found(Text("old"), new Revision(1)), new Done(new Revision(2)), new Found(Text("new"), new Revision(2)),
                new ConditionFailed(new PresentValue(new Revision(2), Text("new"))), Rejections.Of(RejectReason.NotANumber, "new"u8, isCut: false),
                new Counted(new Revision(3), 5), new Done(new Revision(4)), new Counted(new Revision(5), 51), new NotFound(), new Done(new Revision(6)),
            ]),
            done);
        Assert.Equal(done, group.Apply(batch));
        Assert.Equal(("NotFound", "51@v5"), (group.Text("k"), group.Text("n")));
    }

    [Fact]
    public void Under_an_id_it_is_done_once()
    {
        var group = Serving(shards: 1);
        var batch = new Batch([new Increment(N), new Get(N)]);

        var first = group.Apply(Identified(1, batch));

        Assert.Equal(new BatchDone([new Counted(new Revision(1), 1), new Found(Text("1"), new Revision(1))]), first);
        Assert.Equal(first, group.Apply(Identified(1, batch, openedAt: 5_000)));
        Assert.Equal(Rejections.Of(RejectReason.RequestIdReused), group.Apply(Identified(1, new Batch([new Increment(N)]))));
        Assert.Equal("1@v1", group.Text("n"));
    }

    /// <summary>They are kept with the session, whose row must stay within its bounds.</summary>
    [Fact]
    public void Values_in_replies_have_room_for_so_many_bytes_and_what_has_none_is_refused_before_it_is_done()
    {
        var group = Serving(shards: 1);
        group.Apply(Put(1, "k", new string('v', 600_000)));
        group.Apply(Put(2, "n", new string('v', 4_000)));

        var done = Assert.IsType<BatchDone>(group.Apply(Of(3, new Batch(
        [
            new Get(K), new Get(K), new PutHash(K, default), .. Enumerable.Repeat(new CompareAndSet(N, new IfAbsent(), default), 100), new Put(K, default),
        ]))));

        Assert.Equal(600_000, Assert.IsType<Found>(done.Replies[0]).Value.Length);
        Assert.All(done.Replies.Take(1..3), reply => Assert.Equal(Rejections.Of(RejectReason.BatchBounds), reply));
        Assert.Equal((Batch.ReadBytesMax - 600_000) / 4_000, done.Replies.OfType<ConditionFailed>().Count(failed => failed.Current!.Value is not null));
        Assert.Equal(new Done(new Revision(3)), done.Replies[^1]);
    }

    [Fact]
    public void The_largest_replies_fit_into_what_a_session_may_pass_its_bound_by()
    {
        var group = Serving(shards: 1);
        group.Apply(Put(1, "k", new string('v', Batch.ReadBytesMax)));
        group.Apply(Put(2, "n", new string('v', 100)));

        group.Apply(Of(3, new Batch([new Get(K), .. Enumerable.Repeat(new Increment(N), Batch.OperationsMax - 1)])));

        using var snapshot = group.Store.Snapshot();
        Assert.InRange(snapshot.Scan(new byte[] { 1 }, new byte[] { 2 }).Where(row => row.Key.Span[17] == 1).Max(row => row.Value.Length), Batch.ReadBytesMax, StoreLimits.ValueBytesCeiling);
    }

    /// <summary>The door refuses it with words of its own; bytes can come by other ways.</summary>
    [Fact]
    public void With_a_key_of_another_shard_or_a_batch_inside_nothing_is_done()
    {
        var group = Serving(shards: 4);
        var others = Enumerable.Range(0, 20).Select(key => new Put(Key.FromText($"k{key}"), default));

        Assert.Equal(Rejections.Of(RejectReason.SeveralShards), group.Apply(Of(1, new Batch([new Put(K, default), .. others]))));
        Assert.Equal(Rejections.Of(RejectReason.Malformed), group.Apply(Of(2, new Batch([new Put(K, default), new Batch([new Put(K, default)])]))));

        Assert.Equal("NotFound", group.Text("k"));
    }

    [Fact]
    public void A_hand_off_copies_every_row_that_it_may_have_changed()
    {
        var group = Serving(shards: 1);
        group.Apply(Of(1, new Batch([new Get(K), new Put(N, default), new Delete(Key.FromText("l"))])));

        var touched = TouchedRows.Of(group.Log, new ShardId(0), new RoutingRange(0, 1L << 32), KeyHashing.WholeKey);

        Assert.Equal(
            new[] { StoreKeys.SessionRow(new SessionKey(Start, Session)), StoreKeys.ValueRowOf("k"u8), StoreKeys.ValueRowOf("l"u8), StoreKeys.ValueRowOf("n"u8) }.Order(StoreKeyComparer.Instance).ToArray(),
            touched.ToArray());
    }

    private static ReadOnlyMemory<byte> Text(string text) => Encoding.UTF8.GetBytes(text);
}
