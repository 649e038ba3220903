using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Groups;
using ShardedKv.Engine.HandOff;
using ShardedKv.Engine.Recoveries;
using ShardedKv.Engine.Tests.Groups;
using ShardedKv.Engine.Tests.HandOff;
using static ShardedKv.Engine.Tests.HandOff.OneShardMoves;

namespace ShardedKv.Engine.Tests.Recoveries;

public sealed class UnfinishedCopyTests
{
    [Fact]
    public void An_incomplete_shard_serves_the_keys_that_had_arrived_and_goes_on_above_their_revisions()
    {
        var target = Resumed([Shard]);

        Assert.Equal("s0 c2 Serving", target.Shards());
        Assert.Equal("value@v1", target.Read(MovedKey));
        var reply = target.Apply(GroupUnderTest.Put(2, MovedKey, "new"));
        Assert.Equal(new Done(new Revision(102)), reply);
        Assert.Equal(GroupUnderTest.Start, reply.ShardTime);
        Assert.Equal(target.Store.Dump(), target.DumpOfAnotherReplica(reopens: true));
    }

    [Fact]
    public void A_key_that_arrived_locked_without_its_transaction_can_be_written()
    {
        var key = System.Text.Encoding.UTF8.GetBytes(MovedKey);
        var target = Resumed([Shard], new StagedRow((byte[])[Engine.Store.StoreKeys.LockKind, .. key], new byte[16]));

        target.Reopen();

        Assert.Equal(new Done(new Revision(102)), target.Apply(GroupUnderTest.Put(2, MovedKey, "new")));
    }

    [Fact]
    public void An_unfinished_copy_that_the_recovery_does_not_name_is_dropped()
    {
        var target = Resumed([]);

        Assert.Equal("s0 c3 Serving", target.Shards());
        Assert.Equal("NotFound", target.Read(MovedKey));
    }

    /// <summary>The target has the source's rows but no manifest, and its log time is far ahead of the shard's.
    /// </summary>
    private static MovingGroup Resumed(ShardId[] incomplete, params StagedRow[] moreRows)
    {
        var (source, target) = Moving();
        var rows = Assert.IsType<PulledRows>(source.Answer(new PullRows(Shard, Two, default, default))).Rows;
        Assert.Equal("done", target.Apply(new Stage(Shard, Two, null, Whole, [.. rows, .. moreRows], null)));
        target.Now = target.Now.After(100 * GroupUnderTest.HourMilliseconds);

        var next = new ApplyConfiguration(MovingGroup.Configuration(3, 2, 1), new StoreLimits());
        var resume = new ResumeGroup(1, next, [Shard], new Revision(100)) { IncompleteShards = [.. incomplete] };
        target.Apply(new HaltGroup(1, IsRolledBack: true).Encode());
        target.Apply(resume.Encode());
        return target;
    }
}
