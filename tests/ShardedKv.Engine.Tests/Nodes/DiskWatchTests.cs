using ShardedKv.Engine.Drivers;
using ShardedKv.Engine.Nodes;

namespace ShardedKv.Engine.Tests.Nodes;

public sealed class DiskWatchTests
{
    private const long MiB = 1 << 20;
    private readonly DiskWatch _watch = new("n1", "/data/n1", 100 * MiB);

    [Fact]
    public void Below_the_bound_there_is_a_shortage_with_node_setting_and_remedy()
    {
        Assert.False(_watch.Observe(100 * MiB));
        Assert.Null(_watch.Shortage);

        Assert.True(_watch.Observe((100 * MiB) - 1));

        Assert.Contains("n1", _watch.Shortage);
        Assert.Contains("sharded-kv.disk.free-bytes-min", _watch.Shortage);
        Assert.Contains("Free up space", _watch.Shortage);
    }

    [Fact]
    public void What_the_stores_have_yet_to_flush_is_not_free()
    {
        Assert.True(_watch.Observe(120 * MiB, unflushedBytes: 30 * MiB));

        Assert.Contains("120 MiB free at /data/n1, of which its stores are about to use 30 MiB", _watch.Shortage);
    }

    [Fact]
    public void The_kept_share_of_the_disk_is_refused_to_writes_but_not_to_deletes()
    {
        Assert.False(_watch.Observe(1_100 * MiB, keptBytes: 1_000 * MiB));
        Assert.True(_watch.Observe(900 * MiB, keptBytes: 1_000 * MiB));

        Assert.Contains("sharded-kv.disk.free-percent-min", _watch.Shortage);
        Assert.Equal(ReserveLevel.Ample, _watch.Reserve);
    }

    [Fact]
    public void It_ends_only_with_a_quarter_more()
    {
        _watch.Observe(0);

        Assert.False(_watch.Observe((125 * MiB) - 1));
        Assert.NotNull(_watch.Shortage);
        Assert.True(_watch.Observe(125 * MiB));
        Assert.Null(_watch.Shortage);
    }

    [Fact]
    public void Space_is_saved_from_well_above_the_reserve_and_the_reserve_has_three_levels()
    {
        Assert.Equal((false, ReserveLevel.Ample), See(356));
        Assert.Equal((true, ReserveLevel.Ample), See(355));
        Assert.Equal((true, ReserveLevel.Ample), See(25));
        Assert.Equal((true, ReserveLevel.Low), See(24));
        Assert.Equal((true, ReserveLevel.Spent), See(3));
        Assert.Equal((true, ReserveLevel.Ample), See(611));
        Assert.Equal((false, ReserveLevel.Ample), See(612));

        (bool, ReserveLevel) See(long mebibytes)
        {
            _watch.Observe(mebibytes * MiB);
            return (_watch.SavesSpace, _watch.Reserve);
        }
    }

    [Fact]
    public void What_cannot_be_found_out_changes_nothing()
    {
        _watch.Observe(0);

        Assert.False(_watch.Observe(null));
        Assert.NotNull(_watch.Shortage);
    }

    [Fact]
    public void With_a_bound_of_zero_there_is_none() => Assert.False(new DiskWatch("n1", "/data", 0).Observe(0));
}
