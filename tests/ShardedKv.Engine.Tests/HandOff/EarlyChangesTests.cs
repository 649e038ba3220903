using ShardedKv.Core.Requests;
using ShardedKv.Engine.HandOff;
using ShardedKv.Engine.Tests.Groups;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Tests.HandOff;

/// <summary>While its rows are copied, a shard that is written to needs only the newest part of its group's log.
/// </summary>
public sealed class EarlyChangesTests
{
    private const int Rows = 60;
    private const int WritesBetweenPieces = 8;

    private static readonly HandOffOptions Options = new()
    {
        RowsLagMax = 4,
        AnnouncedRest = 0,
        AnnouncedBytesPerSecond = 1L << 40,
    };

    private static readonly string[] Keys = [.. Enumerable.Range(0, Rows).Select(row => MovingGroup.KeyOf(0, 2, row))];

    private readonly MovingGroup source = new MovingGroup(1).At(MovingGroup.Configuration(1, 1, 1));
    private readonly MovingGroup target = new MovingGroup(2).At(MovingGroup.Configuration(1, 1, 1));
    private readonly List<Stage> pieces = [];
    private int writes;

    [Theory]
    [InlineData(1, 0), InlineData(2, 0), InlineData(3, 0), InlineData(4, 7), InlineData(5, 11), InlineData(6, 13)]
    public void The_copy_is_equal_and_never_starts_over_with_little_log_at_the_source(int seed, int piecesPerLeader)
    {
        var random = new Random(seed);
        Array.ForEach(Keys, key => Put(key));
        var driver = new HandOffDriver(Options);
        var (now, heldMax) = (default(MonotonicTime), 0L);
        while (pieces is [] or [.., { Next.Phase: CopyPhase.Rows }])
        {
            driver = piecesPerLeader > 0 && pieces.Count % piecesPerLeader == 0 ? new HandOffDriver(Options) : driver;
            var piece = StageOne(driver, now = new MonotonicTime(now.Milliseconds + 10));
            var hasNewRows = piece.Expected is not { } was || !piece.Next.After.Span.SequenceEqual(was.After.Span);
            for (var n = 0; hasNewRows && n < WritesBetweenPieces; n++)
            {
                Put(Keys[random.Next(Rows)]);
            }

            source.LogStart = piece.Next.Since;
            heldMax = Math.Max(heldMax, source.Applied.Value - source.LogStart.Value);
        }

        source.At(MovingGroup.Configuration(2, 2, 1));
        target.At(MovingGroup.Configuration(2, 2, 1));
        while (target.Shards() != "s0 c2 Serving")
        {
            Assert.IsNotType<StageAgain>(ApplyOne(driver, now = new MonotonicTime(now.Milliseconds + 10)));
        }

        Assert.Equal(source.Rows(0, 1), target.Rows(0, 2));
        Assert.Contains(pieces, piece => piece.Next.Equals(piece.Expected));

        // A new leader begins a round again, so more of the log is needed while leaders keep changing.
        Assert.True(piecesPerLeader > 0 || heldMax <= 3 * WritesBetweenPieces, $"{heldMax} entries were needed");
    }

    private void Put(string key) => Assert.IsType<Done>(
        source.Apply(GroupUnderTest.Put(++writes, key, $"{writes}".PadRight(100_000, 'v'))));

    private Stage StageOne(HandOffDriver driver, MonotonicTime now)
    {
        Assert.True(pieces.Count < 1_000, "the rows come to no end");
        pieces.Add(Assert.IsType<Stage>(ApplyOne(driver, now)));
        return pieces[^1];
    }

    /// <summary>Answers the driver's questions until it proposes a command, and applies that.</summary>
    private HandOffCommand ApplyOne(HandOffDriver driver, MonotonicTime now)
    {
        driver.Update(target.Machine.HandOffs, MovingGroup.Configuration(2, 2, 1), now);
        while (true)
        {
            Assert.True(driver.TryNextEffect(out var effect), "the copy does not go on");
            if (effect is ProposeHandOff { Command: var command })
            {
                Assert.Equal("done", target.Apply(command));
                driver.Replied(command, new HandOffDone(), now);
                return command;
            }

            driver.Answered(source.Answer(((AskGroup)effect).Question), now);
        }
    }
}
