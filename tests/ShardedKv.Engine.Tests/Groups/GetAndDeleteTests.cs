using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Groups;
using ShardedKv.Engine.Sessions;
using static ShardedKv.Engine.Tests.Groups.GroupUnderTest;

namespace ShardedKv.Engine.Tests.Groups;

public sealed class GetAndDeleteTests
{
    private static readonly GetAndDelete Take = new(Key.FromText("k"));

    private readonly GroupUnderTest _group = Serving(shards: 1);

    [Fact]
    public void Only_the_first_request_gets_the_value_and_its_retry_gets_it_again()
    {
        _group.Apply(Put(1, "k", "job"));

        var replies = _group.ApplyAll(Of(2, Take), Of(3, Take), Of(2, Take));

        var taken = new Replaced(new Revision(2), "job"u8.ToArray());
        Assert.Equal([taken, new NotFound(), taken], replies);
    }

    [Fact]
    public void A_value_that_the_reply_of_its_batch_has_no_room_for_stays()
    {
        _group.Apply(Put(1, "k", new string('x', Batch.ReadBytesMax + 1)));

        var reply = Assert.IsType<BatchDone>(_group.Apply(Of(2, new Batch([Take]))));

        Assert.Equal(RejectReason.BatchBounds, Assert.IsType<Rejected>(Assert.Single(reply.Replies)).Reason);
        Assert.Equal(Batch.ReadBytesMax + 1, Assert.IsType<Replaced>(_group.Apply(Of(3, Take))).Previous.Length);
    }

    [Fact]
    public void It_needs_its_feature_level_wherever_it_stands()
    {
        var token = new LockToken(Key.FromText("lock"), 1);
        KvRequest[] requests =
        [
            Take, Take with { Holding = token }, new Batch([Take]), new Batch([Take]) { Holding = token },
            new Transaction([], [Take], []), new Transaction([], [], [Take]) { Holding = token },
        ];

        Assert.All(requests, request =>
        {
            Assert.Equal(FeatureLevels.GetAndDelete, CommandLevel.Of(request));
            Assert.True(GroupCommand.TryRead(CommandCodec.Encode(Of(1, request)), FeatureLevels.Known, out var read));
            Assert.Equal(FeatureLevels.GetAndDelete, CommandLevel.Of(read.Write));
        });
    }
}
