using ShardedKv.Core.Keys;
using ShardedKv.Engine.HandOff;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Tests.HandOff;

/// <summary>A group copies eight endless shards. Its machine works on one piece at a time, for 5 ms, and its replica
/// has a tick every 20 ms.</summary>
public sealed class CopyPaceTests
{
    private const int Shards = 8;
    private const int PieceMilliseconds = 5;
    private const int TickMilliseconds = 20;
    private const double SmallestShare = 1.0 / 7;

    private static readonly GroupId Source = new(1);
    private static readonly ConfigNumber Move = new(2);

    private readonly HandOffDriver driver = new(new HandOffOptions());
    private readonly Queue<PullRows> asked = [];
    private readonly Dictionary<ShardId, CopyCursor> stored = [];
    private Slowdown atSource = Slowdown.NoClients;
    private long now;
    private int rows;
    private int worked;
    private int inFlightMax;

    public CopyPaceTests() => Update();

    [Fact]
    public void Without_clients_the_copies_take_all_the_time()
    {
        Assert.Equal((1.0, 4), (ShareOfNext(1_000), inFlightMax));
    }

    [Fact]
    public void Clients_that_are_not_slowed_down_leave_the_copies_all_the_time()
    {
        driver.Slowdown = new Slowdown(100);

        ShareOfNext(3_000);

        Assert.Equal((1.0, 4), (ShareOfNext(1_000), inFlightMax));
    }

    [Theory]
    [InlineData(true), InlineData(false)]
    public void The_copies_keep_their_smallest_share_however_slow_the_clients_are(bool useTheSource)
    {
        driver.Slowdown = new Slowdown(100);
        ShareOfNext(3_000);

        (driver.Slowdown, atSource) =
            useTheSource ? (Slowdown.NoClients, Slowdown.Unknown) : (Slowdown.Unknown, Slowdown.NoClients);
        ShareOfNext(2_000);

        Assert.Equal(SmallestShare, ShareOfNext(10_000), tolerance: 0.01);
        Assert.Equal(1, inFlightMax);
    }

    [Theory]
    [InlineData(100, 0.5), InlineData(200, 0.25)]
    public void The_share_settles_where_the_clients_take_half_as_long_again(int percentAtFullSpeed, double share)
    {
        var shares = new List<double> { 0 };
        for (var step = 0; step < 100; step++)
        {
            atSource = new Slowdown(100 + (int)(percentAtFullSpeed * shares[^1]));
            shares.Add(ShareOfNext(200));
        }

        Assert.Equal(share, shares.Skip(50).Average(), tolerance: 0.03);
    }

    [Fact]
    public void A_pause_ends_as_soon_as_the_clients_are_gone()
    {
        driver.Slowdown = Slowdown.Unknown;
        ShareOfNext(2_000);
        while (ShareOfNext(1) == 0 || asked.Count > 0)
        {
            // This runs until a piece has ended, and its pause has begun.
        }

        driver.Slowdown = Slowdown.NoClients;
        ShareOfNext(TickMilliseconds);

        Assert.Equal(4, asked.Count);
    }

    [Fact]
    public void The_pauses_of_pieces_that_were_in_flight_together_overlap()
    {
        var pace = new CopyPace(new HandOffOptions());

        for (var piece = 0; piece < 12; piece++)
        {
            pace.PauseAfter(TimeSpan.FromMilliseconds(100), Slowdown.Unknown, timesMax: 6, default);
        }

        pace.Tick(new MonotonicTime(599));
        Assert.False(pace.Allows);
        pace.Tick(new MonotonicTime(600));
        Assert.True(pace.Allows);
    }

    /// <returns>The share of the time in which the machine has worked on pieces.</returns>
    private double ShareOfNext(int milliseconds)
    {
        var busy = 0;
        inFlightMax = 0;
        for (var end = now + milliseconds; now < end;)
        {
            now++;
            inFlightMax = Math.Max(inFlightMax, asked.Count);
            busy += Math.Sign(asked.Count);
            if (asked.Count > 0 && ++worked == PieceMilliseconds)
            {
                worked = 0;
                Answer(asked.Dequeue());
            }

            if (now % TickMilliseconds == 0)
            {
                driver.Tick(new MonotonicTime(now));
                TakeEffects();
            }
        }

        return (double)busy / milliseconds;
    }

    private void Answer(PullRows pull)
    {
        var row = new StagedRow(new byte[] { 2, (byte)(++rows >> 8), (byte)rows }, new byte[] { 1 });
        var piece = new PulledRows(pull.Shard, Move, pull.Since, pull.After, new LogIndex(5), [row], IsEnd: false);
        driver.Answered(piece with { Slowdown = atSource }, new MonotonicTime(now));
        TakeEffects();
    }

    private void Update()
    {
        var staging = stored.Select(copy => new StagingShard(copy.Key, Move, Source, copy.Value));
        var current = MovingGroup.Configuration(1, [.. Enumerable.Repeat(1, Shards)]);
        driver.Update(
            new HandOffView(new GroupId(2), current, [], [.. staging], [], []),
            MovingGroup.Configuration(2, [.. Enumerable.Repeat(2, Shards)]),
            new MonotonicTime(now));
        TakeEffects();
    }

    private void TakeEffects()
    {
        while (driver.TryNextEffect(out var effect))
        {
            if (effect is ProposeHandOff { Command: Stage stage })
            {
                stored[stage.Shard] = stage.Next;
                Update();
            }
            else
            {
                asked.Enqueue((PullRows)((AskGroup)effect).Question);
            }
        }
    }
}
