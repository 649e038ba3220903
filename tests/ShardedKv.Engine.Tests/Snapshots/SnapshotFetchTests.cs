using ShardedKv.Engine.Snapshots;

namespace ShardedKv.Engine.Tests.Snapshots;

/// <summary>A snapshot of three chunks.</summary>
public sealed class SnapshotFetchTests
{
    private readonly SnapshotFetch _fetch = new(new FetchOptions { WindowChunks = 4, Retry = TimeSpan.FromSeconds(1), TriesMax = 1, DamagedMax = 1 });

    [Fact]
    public void Chunks_are_added_in_their_order_and_each_once_and_the_last_ends_the_fetch()
    {
        Begin();

        Assert.Null(_fetch.Receive(Chunk(1)));
        Assert.Equal(new FetchEffect.Add(0, default), _fetch.Receive(Chunk(0)));
        Assert.Null(_fetch.Added());
        Assert.Null(_fetch.Receive(Chunk(0)));
        _fetch.Receive(Chunk(1));
        Assert.Null(_fetch.Added());
        _fetch.Receive(Chunk(2));
        Assert.IsType<FetchEffect.Finish>(_fetch.Added());
        Assert.Null(_fetch.Receive(Chunk(3)));
    }

    [Fact]
    public void A_snapshot_without_chunks_is_whole_with_its_manifest()
    {
        _fetch.Start();

        Assert.IsType<FetchEffect.Finish>(_fetch.Begun(0));
    }

    [Fact]
    public void What_comes_damaged_is_asked_for_again_and_too_much_of_it_ends_the_fetch()
    {
        Begin();
        _fetch.Receive(Chunk(0));

        Assert.Equal(new FetchEffect.Ask(new SnapshotStep.AskChunks(0, 3)), _fetch.Damaged("chunk 0"));
        Assert.Equal(new FetchEffect.Fail(
            "more than 1 chunks failed their checksums, most recently chunk 0"), _fetch.Damaged("chunk 0"));
    }

    [Fact]
    public void A_source_that_is_silent_or_has_it_no_more_ends_the_fetch_and_one_that_makes_it_does_not()
    {
        _fetch.Start();
        _fetch.Receive(SnapshotStep.NotYet.Instance);

        Assert.Null(_fetch.CheckTimeout());
        Assert.Equal(new FetchEffect.Ask(SnapshotStep.AskManifest.Instance), _fetch.CheckTimeout());
        Assert.Equal(new FetchEffect.Fail(
            "the source replica did not answer 1 requests, sent at intervals of 00:00:01"), _fetch.CheckTimeout());
        Assert.Equal(new FetchEffect.Fail(
            "the source replica no longer has the snapshot"), _fetch.Receive(SnapshotStep.Gone.Instance));
    }

    private static SnapshotStep.Chunk Chunk(int number) => new(number, default);

    private void Begin()
    {
        Assert.Equal(new FetchEffect.Ask(SnapshotStep.AskManifest.Instance), _fetch.Start());
        Assert.IsType<FetchEffect.Begin>(_fetch.Receive(new SnapshotStep.Manifest(default)));
        Assert.Equal(new FetchEffect.Ask(new SnapshotStep.AskChunks(0, 3)), _fetch.Begun(3));
        Assert.Null(_fetch.Receive(new SnapshotStep.Manifest(default)));
    }
}
