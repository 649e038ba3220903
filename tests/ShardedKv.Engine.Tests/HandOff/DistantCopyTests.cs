using ShardedKv.Engine.HandOff;

namespace ShardedKv.Engine.Tests.HandOff;

/// <summary>A copy keeps as many pieces in flight as a distant link holds, and no more.</summary>
public sealed class DistantCopyTests
{
    private const int ValueBytes = 50_000;

    /// <summary>The rate is that of the last 20 of 45 MB, when the window has opened.</summary>
    [Theory]
    [InlineData(100, 100, 30), InlineData(100, 25, 20), InlineData(150, 100, 20), InlineData(100, 5, 4)]
    public void A_copy_fills_a_distant_link_within_its_bounds(int roundTrip, double link, double megabytesPerSecond)
    {
        var move = Filled(new DistantMove { RoundTrip = roundTrip, MegabytesPerSecond = link }, megabytes: 45);

        move.RunUntil(() => move.Driver.Progress is [{ Bytes: >= 25_000_000 }]);
        var opened = move.Milliseconds;
        move.RunUntil(() => move.Driver.Progress is [{ Bytes: >= 45_000_000 }]);

        Assert.InRange(20_000 / (move.Milliseconds - opened), megabytesPerSecond, 2 * link);
        Assert.InRange(move.BytesUnderWayMax, 0, HandOffBounds.WindowBytesMax);
        Assert.InRange(move.BytesSent, 45_000_000, 46_000_000);
        Assert.InRange(move.LogQueueMax, 0, 2 * roundTrip);
        move.Finish();
    }

    [Fact]
    public void An_older_source_sends_one_piece_in_each_round_trip()
    {
        var move = Filled(new DistantMove { IsSourceOlder = true }, megabytes: 10);

        move.RunUntil(() => move.IsClose);

        Assert.InRange(move.Milliseconds, 0, 2_200);
        Assert.InRange(move.BytesSent, 10_000_000, 10_100_000);
        move.Finish();
    }

    [Fact]
    public void A_node_with_little_memory_has_less_under_way()
    {
        var move = Filled(new DistantMove(), megabytes: 20);
        move.Driver.MemoryBudgetBytes = 4_000_000;

        move.RunUntil(() => move.IsClose);

        Assert.InRange(move.BytesUnderWayMax, 3_000_000, 4_000_000);
    }

    /// <summary>With rests of six times the round trips, this would take 20 s.</summary>
    [Fact]
    public void Beside_clients_a_copy_does_not_rest_for_the_time_on_the_network()
    {
        var move = Filled(new DistantMove(), megabytes: 5);
        move.Driver.IsBesideClients = true;

        move.RunUntil(() => move.IsClose);

        Assert.InRange(move.Milliseconds, 0, 5_000);
    }

    [Fact]
    public void A_copy_goes_on_where_every_piece_takes_longer_than_the_timeout()
    {
        var move = Filled(new DistantMove { RoundTrip = 300, MegabytesPerSecond = 0.2 }, megabytes: 1);

        move.RunUntil(() => move.IsClose);

        move.Finish();
    }

    [Fact]
    public void A_copy_catches_up_with_five_megabytes_of_writes_in_a_second()
    {
        var move = Filled(new DistantMove(), megabytes: 5);
        var key = 0;
        move.EachTick = () => move.Put(key++, 100_000);

        move.RunUntil(() => move.IsClose || move.Milliseconds > 6_000);

        Assert.True(move.IsClose);
        move.Finish();
    }

    [Theory]
    [InlineData(16, false), InlineData(16, true), InlineData(64, false), InlineData(64, true)]
    public void Many_shards_for_one_group_all_catch_up_and_keep_up(int shards, bool isWritten)
    {
        var move = Filled(new DistantMove(shards: shards) { RoundTrip = 150 }, megabytes: 2);
        var key = 0;
        move.EachTick = isWritten ? () => move.Put(key++, 100) : move.EachTick;

        move.RunUntil(() => move.IsClose || move.Milliseconds > shards * 500);
        Assert.True(move.IsClose);
        var closeAt = move.Milliseconds;
        move.Asked.Clear();
        move.RunUntil(() => move.Milliseconds > closeAt + (shards * 100));

        Assert.Equal(shards, move.Asked.Count);
        move.Finish();
    }

    /// <summary>Each copy has its turn only every 2.4 s, and sees little of the burst in its own shard.</summary>
    [Fact]
    public void Many_copies_are_not_close_after_a_burst_of_large_writes_until_they_have_fetched_it()
    {
        var move = Filled(new DistantMove(shards: 64) { RoundTrip = 150 }, megabytes: 1);
        move.RunUntil(() => move.IsClose);
        var burstAt = move.Milliseconds + 3_000;
        move.RunUntil(() => move.Milliseconds >= burstAt);
        var before = move.BytesSent;

        Enumerable.Range(0, 250).ToList().ForEach(key => move.Put(key, 100_000));
        move.RunUntil(() => move.Milliseconds > burstAt + 500);
        Assert.False(move.IsClose);

        move.RunUntil(() => move.IsClose);
        Assert.InRange(move.BytesSent - before, 25_000_000 - (16 << 20), 26_000_000);
        move.Finish();
    }

    [Theory]
    [InlineData(false), InlineData(true)]
    public void A_copy_waits_for_a_slow_follower_unless_clients_use_the_group(bool isBesideClients)
    {
        var move = Filled(new DistantMove(), megabytes: 5);
        move.RunUntil(() => move.BytesSent > 0);

        (move.Driver.HasSlowFollower, move.Driver.IsBesideClients) = (true, isBesideClients);
        move.RunUntil(() => move.Milliseconds > 8_000);
        Assert.Equal(isBesideClients, move.IsClose);

        move.Driver.HasSlowFollower = false;
        move.RunUntil(() => move.IsClose);
        move.Finish();
    }

    [Fact]
    public void A_copy_takes_no_rows_while_the_disks_of_its_group_are_full()
    {
        var move = Filled(new DistantMove(), megabytes: 5);
        move.RunUntil(() => move.BytesSent > 0);

        move.Driver.HasFullDisks = true;
        move.RunUntil(() => move.Milliseconds > 8_000);
        Assert.InRange(move.BytesSent, 1, 2_500_000);

        move.Driver.HasFullDisks = false;
        move.RunUntil(() => move.IsClose);
        move.Finish();
    }

    [Fact]
    public void A_follower_is_waited_for_only_while_it_is_far_behind_and_takes_entries()
    {
        var followers = new SlowFollowers();

        Assert.False(IsWaitedFor(match: 1, at: 0));
        Assert.True(IsWaitedFor(match: 2, at: 100));
        Assert.True(IsWaitedFor(match: 2, at: 2_000));
        Assert.False(IsWaitedFor(match: 2, at: 2_100));
        Assert.True(IsWaitedFor(match: 3, at: 2_200));
        Assert.False(IsWaitedFor(match: 10, at: 2_300));

        bool IsWaitedFor(long match, long at) => followers.AreWaitedFor(
            [new(new(1), new(match)), new(new(2), new(10 + at))], index => index.Value < 10, new(at));
    }

    [Fact]
    public void A_copy_that_cannot_reach_its_source_any_more_is_not_close()
    {
        var move = Filled(new DistantMove(), megabytes: 1);
        move.RunUntil(() => move.IsClose);
        var brokenAt = move.Milliseconds;

        move.Loses = () => true;
        move.RunUntil(() => move.Milliseconds > brokenAt + 3_000);

        Assert.False(move.IsClose);
    }

    [Theory]
    [InlineData(1), InlineData(2), InlineData(3), InlineData(4), InlineData(5), InlineData(6)]
    public void Lost_pieces_and_new_leaders_lose_no_write(int seed)
    {
        const int Keys = 300;
        var random = new Random(seed);
        var move = new DistantMove(new HandOffOptions { RowsLagMax = 20, AnnouncedRest = 0 }) { PieceBytes = 500 };
        for (var key = 0; key < Keys; key++)
        {
            move.Put(key, 100);
        }

        move.Loses = () => random.Next(25) == 0;
        move.EachTick = () =>
        {
            if (random.Next(8) == 0)
            {
                move.Put(random.Next(Keys), 100);
            }

            if (random.Next(1_000) == 0)
            {
                move.Driver.Lost();
            }
        };

        move.RunUntil(() => move.IsClose);

        move.Finish();
    }

    /// <summary>The group could not tell that an earlier piece of the round is missing.</summary>
    [Fact]
    public void The_last_piece_of_a_round_of_early_changes_waits_until_the_others_are_applied()
    {
        var cursor = new CopyCursor(CopyPhase.Rows, new(5), default, new byte[] { 2, 1 });
        var first = new Stage(new(0), new(2), cursor, cursor, [], null);
        var last = first with { Next = cursor with { Since = new(9) } };
        var pieces = new PieceQueue(new PieceWindow(new HandOffOptions(), new CopyDistance()));
        pieces.Add(first, null, 0);
        pieces.Add(last, null, 0);

        Assert.Same(first, pieces.NextToPropose(8, default));
        Assert.Null(pieces.NextToPropose(8, default));
        pieces.Applied(0, default);
        Assert.Same(last, pieces.NextToPropose(8, default));
    }

    private static DistantMove Filled(DistantMove move, int megabytes)
    {
        for (var key = 0; key < megabytes * 1_000_000 / ValueBytes; key++)
        {
            move.Put(key, ValueBytes);
        }

        return move;
    }
}
