using ShardedKv.Engine.Snapshots;
using ShardedKv.Raft.Snapshots;

namespace ShardedKv.Engine.Tests.Snapshots;

/// <summary>A replica whose store is whole is asked for it by others whose stores are not.</summary>
public sealed class OnDemandSnapshotTests
{
    private static readonly SnapshotId First = new(-7);
    private static readonly SnapshotId Second = new(-8);
    private static readonly SnapshotStep NotYet = SnapshotStep.NotYet.Instance;

    private readonly OnDemandSnapshot asked = new();

    [Fact]
    public void It_is_made_once_however_often_it_is_asked_for()
    {
        Assert.Equal(new AskedStep(NotYet, First, null), asked.HandleMissing(First, isManifest: true));
        Assert.Equal(new AskedStep(NotYet, null, null), asked.HandleMissing(First, isManifest: true));

        Assert.True(asked.Made(First));
    }

    [Fact]
    public void A_second_one_ends_the_first_ones()
    {
        asked.HandleMissing(First, isManifest: true);

        Assert.Equal(new AskedStep(NotYet, Second, First), asked.HandleMissing(Second, isManifest: true));

        Assert.False(asked.Made(First));
        Assert.True(asked.Made(Second));
    }

    [Fact]
    public void One_that_could_not_be_made_is_begun_again_when_it_is_asked_for_again_and_says_nothing_of_another()
    {
        asked.HandleMissing(First, isManifest: true);
        asked.HandleMissing(Second, isManifest: true);
        asked.NotMade(First);
        Assert.True(asked.Made(Second));

        asked.NotMade(Second);

        Assert.Equal(new AskedStep(NotYet, Second, null), asked.HandleMissing(Second, isManifest: true));
    }

    [Fact]
    public void One_that_nobody_asks_about_any_more_is_dropped()
    {
        asked.HandleMissing(First, isManifest: true);

        Assert.Equal(First, asked.Expire());
        Assert.Null(asked.Expire());
    }

    [Theory]
    [InlineData(7, true, "the life has made it, and dropped it")]
    [InlineData(-7, false, "its chunks were there, and are of no use with those of another")]
    public void What_was_there_is_gone(long id, bool isManifest, string why) =>
        Assert.True(asked.HandleMissing(new SnapshotId(id), isManifest) == new AskedStep(
            SnapshotStep.Gone.Instance, null, null), why);
}
