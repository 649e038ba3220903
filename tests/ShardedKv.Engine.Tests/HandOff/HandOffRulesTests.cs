using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Wire;
using ShardedKv.Engine.Groups;
using ShardedKv.Engine.HandOff;
using ShardedKv.Engine.Sessions;
using ShardedKv.Engine.Store;
using ShardedKv.Engine.Tests.Groups;
using ShardedKv.Engine.Tests.Store;
using ShardedKv.Raft;
using static ShardedKv.Engine.Tests.HandOff.OneShardMoves;

namespace ShardedKv.Engine.Tests.HandOff;

/// <summary>What a freeze, an install and a configuration do, once, again, too early and too late.</summary>
public sealed class HandOffRulesTests
{
    [Fact]
    public void What_is_lost_freezes_what_is_gained_is_staged_and_neither_is_served()
    {
        var (source, target) = Moving();

        Assert.Equal("s0 c1 Frozen, s1 c1 Serving", source.Shards());
        Assert.Equal("s0 c2 Staging", target.Shards());
        Assert.Equal(new WrongShard(Two), source.Get(MovedKey));
        Assert.Equal(new WrongShard(Two), target.Get(MovedKey));
        Assert.Equal(new WrongShard(Two), source.Apply(GroupUnderTest.Put(7, MovedKey, "late")));
        Assert.Equal(new WrongShard(Two), target.Apply(GroupUnderTest.Put(7, MovedKey, "early")));
        Assert.Null(source.Machine.Export(Shard, default, source.Store.Snapshot()));
        Assert.Null(target.Machine.Export(Shard, default, target.Store.Snapshot()));
        Assert.NotNull(source.Machine.Export(new ShardId(1), default, source.Store.Snapshot()));
        Assert.Equal(new FrozenShard(Shard, new ConfigNumber(1), Two, new GroupId(2)), Assert.Single(source.Machine.HandOffs.Frozen));
        Assert.Equal(new StagingShard(Shard, Two, new GroupId(1), null), Assert.Single(target.Machine.HandOffs.Staging));
    }

    /// <summary>g0 dissolves a group that has left and is empty; seen so for a moment, it would be deleted with what the others still need.</summary>
    [Fact]
    public void At_no_moment_does_a_group_look_empty_whose_last_shard_is_taken_away()
    {
        var source = new MovingGroup(1).At(MovingGroup.Configuration(1, 1));
        List<(long Number, int Serving, int Frozen, bool IsEmpty)> seen = [];
        source.Store.Looked = () => Look();

        source.At(MovingGroup.Configuration(2, 2));
        Look();
        Assert.Equal("done", source.Apply(new Collect(Shard, Two)));
        Look();

        Assert.Equal([(1, 1, 0, false), (1, 1, 0, false), (2, 0, 1, false), (2, 0, 1, false), (2, 0, 1, false), (2, 0, 0, true)], seen);

        void Look()
        {
            var view = source.Machine.HandOffs;
            seen.Add((view.Configuration.Number.Value, view.Serving.Length, view.Frozen.Length, view.IsClear && view.Serving.IsEmpty));
        }
    }

    [Fact]
    public void After_its_freeze_nothing_in_the_same_entry_touches_a_shard_and_what_came_before_stays()
    {
        var source = new MovingGroup(1).At(MovingGroup.Configuration(1, 1, 1));
        var move = GroupCommandCodec.Encode(new ApplyConfiguration(MovingGroup.Configuration(2, 2, 1), new StoreLimits()), FeatureLevels.HandOff);

        var replies = source.Apply(
            CommandCodec.Encode(GroupUnderTest.Put(1, MovedKey, "before")), move, CommandCodec.Encode(GroupUnderTest.Put(2, MovedKey, "after")));

        Assert.Equal(new Done(new Revision(1)), replies[0]);
        Assert.Equal(new WrongShard(Two), replies[2]);
        var chunk = Assert.IsType<PulledRows>(source.Answer(new PullRows(Shard, Two, default, default)));
        Assert.Equal(2, chunk.Rows.Length);
        Assert.EndsWith("before", System.Text.Encoding.UTF8.GetString(chunk.Rows[1].Value!.Value.Span), StringComparison.Ordinal);
    }

    [Fact]
    public void A_copy_is_installed_when_its_hash_is_the_manifests_and_takes_over_revision_and_restore()
    {
        var (_, target) = Moving();
        target.Apply(new Stage(Shard, Two, null, Whole, [Row("a")], null));
        var mark = new RestoreMark(new RestoreId(new Guid(1, 2, 3, new byte[8])), new Revision(4), 2);
        var manifest = Install(target).Manifest with { Revision = new Revision(40), Restored = mark };

        Assert.Equal("HashDiffers", target.Apply(new Install(Shard, Two, manifest with { Hash = manifest.Hash + 1 })));
        Assert.Equal("Malformed", target.Apply(new Install(Shard, Two, manifest with { Range = new RoutingRange(0, 1) })));
        Assert.Equal("s0 c2 Staging", target.Shards());
        Assert.Equal("done", target.Apply(new Install(Shard, Two, manifest)));

        Assert.Equal("s0 c2 Serving", target.Shards());
        Assert.Equal(new CollectDuty(Shard, Two, new GroupId(1)), Assert.Single(target.Machine.HandOffs.Duties));
        Assert.Equal(mark, target.Machine.Export(Shard, default, target.Store.Snapshot())!.Header.Restored);
        Assert.Equal(new Done(new Revision(41)), target.Apply(GroupUnderTest.Put(1, MovedKey, "mine")));

        target.Reopen();
        Assert.Equal("done", target.Apply(new Install(Shard, Two, manifest)));
        Assert.Equal("mine@v41", target.Read(MovedKey));
        Assert.Single(target.Machine.HandOffs.Duties);
    }

    /// <summary>A token names what was seen of a shard, not of a group.</summary>

    [Fact]
    public void A_sessions_token_from_the_former_group_is_good_at_the_next()
    {
        var (_, target) = Moving();
        target.Apply(new Install(Shard, Two, Install(target).Manifest with { Revision = new Revision(40) }));

        Assert.IsType<NotFound>(Read(target, seen: 40));
        Assert.IsType<TooStale>(Read(target, seen: 41));
    }

    /// <summary>Groups' log times may be hours or years apart: one may have begun by a clock that was wrong.</summary>
    [Theory]
    [InlineData(3), InlineData(GroupUnderTest.HourMilliseconds * 100_000)]
    public void A_shard_takes_its_own_time_along_and_its_new_groups_stays_as_it_is(long time)
    {
        var (_, target) = Moving();
        target.Apply(new Install(Shard, Two, Install(target).Manifest with { Time = new LogTime(time) }));
        var begin = target.Now;

        target.Now = begin.After(2);
        var first = target.Apply(GroupUnderTest.Put(1, MovedKey, "mine", openedAt: new LogTime(time)));
        target.Reopen();
        target.Now = begin.After(GroupUnderTest.HourMilliseconds + 1);
        var late = target.Apply(GroupUnderTest.Put(2, MovedKey, "late", openedAt: new LogTime(time)));

        Assert.Equal(new Done(new Revision(2)), first);
        Assert.Equal(new LogTime(time + 2), first.ShardTime);
        Assert.Equal(new Rejected(RejectReason.SessionExpired, ((Rejected)late).Detail), late);
        Assert.Equal(target.Now, target.Machine.LogTime);
    }

    /// <summary>Logs of the first release hold such commands, and each replica has to make the same of them, whichever release applies it.</summary>
    [Fact]
    public void A_manifest_of_the_first_release_takes_the_groups_log_time_along()
    {
        var (_, target) = Moving();
        var (earlier, later) = (new LogTime(3), target.Now.After(5000));
        target.Apply(new Install(Shard, Two, Install(target).Manifest with { Time = later, IsShardTime = false }));
        Assert.Equal(later, target.Machine.LogTime);

        var (_, other) = Moving();
        other.Apply(new Install(Shard, Two, Install(other).Manifest with { Time = earlier, IsShardTime = false }));
        Assert.Equal(other.Now, other.Machine.LogTime);
        Assert.Equal(other.Now, other.Apply(GroupUnderTest.Put(1, MovedKey, "mine")).ShardTime);
    }

    [Fact]
    public void What_is_not_there_is_not_installed()
    {
        var (_, target) = Moving();

        Assert.Equal("Gone", target.Apply(new Install(new ShardId(1), Two, Install(target).Manifest)));
        Assert.Equal("Gone", target.Apply(new Install(Shard, new ConfigNumber(1), Install(target).Manifest)));
        Assert.Equal("NotReady", target.Apply(new Install(Shard, new ConfigNumber(3), Install(target).Manifest)));
    }

    [Fact]
    public void A_shard_that_is_lost_while_it_is_staged_is_installed_frozen()
    {
        var (_, target) = Moving();
        target.Apply(new Stage(Shard, Two, null, Whole, [Row("a")], null));

        target.At(MovingGroup.Configuration(3, 3, 1));

        Assert.Equal("s0 c2 Staging", target.Shards());
        Assert.IsType<PullRefused>(target.Answer(new PullRows(Shard, new ConfigNumber(3), default, default)));
        Assert.Equal("NotReady", target.Apply(new Collect(Shard, new ConfigNumber(3))));
        target.Reopen();
        Assert.Equal("done", target.Apply(Install(target)));
        Assert.Equal("s0 c2 Frozen", target.Shards());
        Assert.Equal(new WrongShard(new ConfigNumber(3)), target.Get(MovedKey));
        Assert.Equal(new FrozenShard(Shard, Two, new ConfigNumber(3), new GroupId(3)), Assert.Single(target.Machine.HandOffs.Frozen));
        Assert.IsType<PulledRows>(target.Answer(new PullRows(Shard, new ConfigNumber(3), default, default)));
    }

    /// <summary>Two generations of one shard in one group, and everything about the first comes late.</summary>

    [Trait("Scenario", "29")]
    [Fact]
    public void From_a_to_b_to_a_what_is_late_changes_nothing_of_the_newer_generation()
    {
        var first = new MovingGroup(1).At(MovingGroup.Configuration(1, 1, 1));
        first.Apply(GroupUnderTest.Put(1, MovedKey, "old"));
        first.At(MovingGroup.Configuration(2, 2, 1), MovingGroup.Configuration(3, 1, 1));

        Assert.Equal("s0 c1 Frozen, s0 c3 Staging, s1 c1 Serving", first.Shards());
        Assert.Equal("done", first.Apply(new Stage(Shard, new ConfigNumber(3), null, Whole, [Row("a")], null)));
        Assert.Equal("Gone", first.Apply(new Stage(Shard, Two, null, Whole, [Row("z")], null)));
        Assert.Equal("done", first.Apply(new Install(Shard, new ConfigNumber(3), Install(first, 3).Manifest)));
        Assert.Equal("s0 c1 Frozen, s0 c3 Serving, s1 c1 Serving", first.Shards());

        Assert.Equal("done", first.Apply(new Collect(Shard, Two)));
        Assert.Equal("s0 c3 Serving, s1 c1 Serving", first.Shards());
        Assert.Equal("0261=0161", first.Rows(0, 3));
        Assert.Equal("done", first.Apply(new Collect(Shard, Two)));
        Assert.Equal("NotReady", first.Apply(new Collect(Shard, new ConfigNumber(4))));
        Assert.Equal("0261=0161", first.Rows(0, 3));
    }

    [Fact]
    public void A_group_with_too_many_generations_of_a_shard_stays_where_it_is_until_one_is_collected()
    {
        var group = new MovingGroup(1).At(MovingGroup.Configuration(1, 1, 1));
        long number = 1;
        for (var generations = 1; generations < HandOffBounds.TenuresMax; generations++)
        {
            group.At(MovingGroup.Configuration(++number, 2, 1), MovingGroup.Configuration(++number, 1, 1));
        }

        group.At(MovingGroup.Configuration(++number, 2, 1));
        var full = group.Configure(MovingGroup.Configuration(++number, 1, 1));

        Assert.Equal(new ConfigurationRefused(new ConfigNumber(number - 1), "s0 has 8 generations here that are not collected"), full);
        Assert.Equal("NotReady", group.Apply(new Stage(Shard, new ConfigNumber(number), null, Whole, [], null)));
        Assert.Equal("done", group.Apply(new Collect(Shard, Two)));
        group.At(MovingGroup.Configuration(number, 1, 1));
    }

    [Fact]
    public void In_an_entry_of_an_earlier_level_no_shard_moves_and_a_hand_offs_command_is_none()
    {
        var source = new MovingGroup(1).At(MovingGroup.Configuration(1, 1, 1));

        Assert.Equal(
            new ConfigurationRefused(new ConfigNumber(1), "a shard would come or go without a hand-off"),
            source.Configure(MovingGroup.Configuration(2, 2, 1), FeatureLevels.First));
        var command = HandOffCommandCodec.Encode(new Collect(Shard, Two));
        Assert.Equal(5, EntryBatchCodec.Decode(EntryBatchCodec.Encode(default, [command])).FeatureLevel);
        Assert.True(GroupCommand.TryRead(command, FeatureLevels.HandOff, out _));
        Assert.False(GroupCommand.TryRead(command, FeatureLevels.SessionReads, out _));
    }

    [Fact]
    public void A_configuration_with_other_shards_is_refused()
    {
        var group = new MovingGroup(1).At(MovingGroup.Configuration(1, 1, 1));
        var cut = new Configuration(Two, 1, MovingGroup.Configuration(2, 1, 1, 1).Shards);

        Assert.Equal(new ConfigurationRefused(new ConfigNumber(1), "shards would be cut or joined"), group.Configure(cut));
    }

    [Fact]
    public void A_store_whose_records_have_no_generation_is_refused_with_the_reason()
    {
        var store = new MemoryStore();
        var batch = new StoreBatch(new LogPosition(new LogIndex(1), new Term(1)));
        batch.Put([0, 3, 0, 0, 0, 0, 0, 0, 0, 0], Convert.FromHexString("0801100118012880808080103001"));
        store.Write(batch);

        var refused = Assert.Throws<CoreFormatException>(() => new ShardGroupMachine(new GroupId(1), store));
        Assert.Contains("pre-release build", refused.Message, StringComparison.Ordinal);
    }
}
