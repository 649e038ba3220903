using ShardedKv.Engine.Snapshots;

namespace ShardedKv.Engine.Tests.Snapshots;

public sealed class FetchPlanTests
{
    private readonly FetchPlan _plan = new(new FetchOptions { WindowChunks = 4, Retry = TimeSpan.FromSeconds(1), TriesMax = 2, DamagedMax = 1 });

    [Fact]
    public void It_begins_with_the_manifest_and_then_asks_for_a_window()
    {
        Assert.IsType<SnapshotStep.AskManifest>(_plan.Start());

        Assert.Equal(new SnapshotStep.AskChunks(0, 4), _plan.Manifest(10));
    }

    [Fact]
    public void Never_more_than_a_window_is_on_its_way_and_no_chunk_is_asked_for_twice()
    {
        _plan.Start();
        _plan.Manifest(10);

        var asked = new List<SnapshotStep?>();
        for (var chunk = 0; chunk < 10; chunk++)
        {
            asked.Add(_plan.ChunkStaged());
        }

        Assert.Equal(
            [null, Ask(4, 2), null, Ask(6, 2), null, Ask(8, 2), null, null, null, null],
            asked);
    }

    [Fact]
    public void A_snapshot_shorter_than_the_window_is_asked_for_once()
    {
        _plan.Start();

        Assert.Equal(Ask(0, 2), _plan.Manifest(2));
        Assert.Null(_plan.ChunkStaged());
        Assert.Null(_plan.ChunkStaged());
    }

    /// <summary>The link was lost, and what was on its way with it.</summary>
    [Fact]
    public void After_silence_it_goes_on_from_the_first_missing_chunk()
    {
        _plan.Start();
        _plan.Manifest(10);
        _plan.ChunkStaged();
        _plan.ChunkStaged();
        _plan.ChunkStaged();
        Assert.True(_plan.CheckTimeout(out var none));
        Assert.Null(none);

        Assert.True(_plan.CheckTimeout(out var again));

        Assert.Equal(Ask(3, 4), again);
    }

    [Fact]
    public void A_source_that_stays_silent_is_given_up_and_one_chunk_makes_it_wait_as_long_again()
    {
        _plan.Start();
        _plan.Manifest(10);
        Assert.True(_plan.CheckTimeout(out _));
        Assert.True(_plan.CheckTimeout(out _));
        Assert.True(_plan.CheckTimeout(out _));
        _plan.ChunkStaged();

        Assert.True(_plan.CheckTimeout(out _));
        Assert.True(_plan.CheckTimeout(out _));
        Assert.True(_plan.CheckTimeout(out _));
        Assert.False(_plan.CheckTimeout(out var question));
        Assert.Null(question);
    }

    [Fact]
    public void An_answer_that_may_wait_behind_other_fetches_is_not_asked_for_again()
    {
        _plan.Start();
        for (var due = 0; due < 10; due++)
        {
            Assert.True(_plan.CheckTimeout(out var none, mayBeQueued: true));
            Assert.Null(none);
        }

        _plan.NotYet();
        Assert.True(_plan.CheckTimeout(out _, mayBeQueued: true));
        Assert.True(_plan.CheckTimeout(out var again, mayBeQueued: true));
        Assert.IsType<SnapshotStep.AskManifest>(again);
    }

    [Fact]
    public void A_damaged_chunk_is_asked_for_again_and_one_too_many_ends_it()
    {
        _plan.Start();
        _plan.Manifest(10);
        _plan.ChunkStaged();

        Assert.True(_plan.Damaged(out var again));
        Assert.Equal(Ask(1, 4), again);
        _plan.ChunkStaged();
        Assert.False(_plan.Damaged(out _));
    }

    [Fact]
    public void A_manifest_that_comes_twice_changes_nothing()
    {
        _plan.Start();
        _plan.Manifest(10);

        Assert.Null(_plan.Manifest(10));
    }

    /// <summary>With chunks of 64 KiB, 128 in a round trip of 100 ms are 84 MB/s.</summary>
    [Theory]
    [InlineData(100, 1, 128), InlineData(300, 1, 128), InlineData(100, 2, 64), InlineData(100, 9, 32)]
    [InlineData(1_000, 1, 32)]
    public void The_window_widens_to_its_share_unless_chunks_arrive_slowly(int roundTrip, int fetches, int chunks)
    {
        var options = new FetchOptions
        {
            WindowChunks = 32,
            SharedChunks = 128,
            Retry = TimeSpan.FromSeconds(1),
            TriesMax = 2,
            DamagedMax = 1,
        };
        var plan = new FetchPlan(options) { Fetches = fetches };
        var asked = CountOf(plan.Manifest(100_000));
        var most = asked;

        for (var now = roundTrip; now < 6_000; now += roundTrip)
        {
            asked = Enumerable.Range(0, asked).Sum(_ => CountOf(plan.ChunkStaged()));
            most = Math.Max(most, asked);
            Assert.True(now % 1_000 >= roundTrip || plan.CheckTimeout(out _));
        }

        Assert.InRange(most, chunks - 15, chunks);

        static int CountOf(SnapshotStep? question) => (question as SnapshotStep.AskChunks)?.Count ?? 0;
    }

    private static SnapshotStep.AskChunks Ask(int first, int count) => new SnapshotStep.AskChunks(first, count);
}
