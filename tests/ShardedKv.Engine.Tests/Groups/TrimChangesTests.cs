using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Watches;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Tests.Groups;

/// <summary>What a group with full disks does with the changes that it keeps for watchers.</summary>
public sealed class TrimChangesTests
{
    private readonly GroupUnderTest _group = GroupUnderTest.Serving(shards: 1);
    private long _sequence;

    public TrimChangesTests() =>
        _group.ApplyBytes(new KeepChanges(GroupUnderTest.Configuration(1, shards: 1).Shards[0].Range).Encode());

    [Fact]
    public void A_change_goes_with_the_second_trim_after_it_and_a_watcher_that_needs_it_is_told_so()
    {
        Put(40_000);
        Put(40_000);

        Assert.IsType<ChangesTrimmed>(Assert.Single(_group.ApplyBytes(TrimChanges.Encode())));
        Assert.Equal(2, Assert.IsType<Watched>(WatchAfter(0)).Changes.Length);

        Put(10);
        _group.Reopen();
        _group.ApplyBytes(TrimChanges.Encode());
        Assert.IsType<Compacted>(WatchAfter(0));
        Assert.Single(Assert.IsType<Watched>(WatchAfter(2)).Changes);
    }

    [Fact]
    public void A_shard_that_keeps_little_loses_nothing()
    {
        Put(1_000);

        _group.ApplyBytes(TrimChanges.Encode());
        _group.ApplyBytes(TrimChanges.Encode());

        Assert.Single(Assert.IsType<Watched>(WatchAfter(0)).Changes);
    }

    [Fact]
    public void A_leader_trims_every_fifteen_seconds_of_refusals()
    {
        var trimming = new ChangeTrimming();

        Assert.Equal([false, false, true, false, true], [IsDue(21), IsDue(35), IsDue(36), IsDue(50), IsDue(51)]);
        Assert.Equal([false, false], [IsDue(60, refuses: false), IsDue(70)]);

        bool IsDue(int second, bool refuses = true) =>
            trimming.IsDue(refuses, new MonotonicTime(second * 1_000L));
    }

    private void Put(int bytes) =>
        Assert.IsType<Done>(_group.Apply(GroupUnderTest.Put(++_sequence, "k", new string('v', bytes))));

    private KvReply WatchAfter(long revision)
    {
        var shard = GroupUnderTest.Configuration(1, shards: 1).Shards[0];
        var from = SessionToken.Empty.With(new ShardMark(shard.Shard, new Revision(revision)));
        using var snapshot = _group.Store.Snapshot();
        return _group.Machine.Read(new PollChanges(KeyRange.All, shard.Range, from), snapshot, _group.Now);
    }
}
