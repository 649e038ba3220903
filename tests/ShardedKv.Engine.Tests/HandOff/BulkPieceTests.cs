using ShardedKv.Core.Requests;
using ShardedKv.Engine.HandOff;
using ShardedKv.Engine.Sessions;
using ShardedKv.Engine.Tests.Groups;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Tests.HandOff;

/// <summary>A shard that no client uses moves in large pieces, each fetched while the one before it is logged.</summary>
public sealed class BulkPieceTests
{
    private const int Rows = 40;

    private readonly MovingGroup source = new MovingGroup(1).At(MovingGroup.Configuration(1, 1, 1));
    private readonly MovingGroup target =
        new MovingGroup(2).At(MovingGroup.Configuration(1, 1, 1), MovingGroup.Configuration(2, 2, 1));

    private readonly List<Stage> pieces = [];
    private int questions;
    private int askedAhead;

    public BulkPieceTests()
    {
        for (var row = 0; row < Rows; row++)
        {
            source.Apply(GroupUnderTest.Put(row + 1, MovingGroup.KeyOf(0, 2, row), new string('v', 100_000)));
        }

        source.At(MovingGroup.Configuration(2, 2, 1));
    }

    [Theory]
    [InlineData(true), InlineData(false)]
    public void Each_piece_is_asked_for_once_whether_it_comes_before_or_after_the_one_before_is_applied(bool comesEarly)
    {
        Move(new HandOffDriver(new HandOffOptions()), comesEarly);

        Assert.Equal((6, 6, 4), (pieces.Count, questions, askedAhead));
        Assert.Equal(FeatureLevels.BulkPieces, pieces.Max(LevelOf));
    }

    [Fact]
    public void Beside_clients_the_pieces_stay_small()
    {
        Move(new HandOffDriver(new HandOffOptions()) { IsBesideClients = true }, true);

        Assert.Equal((Rows / 2, 0), (pieces.Count, askedAhead));
        Assert.Equal(FeatureLevels.HandOff, pieces.Max(LevelOf));
    }

    [Fact]
    public void Where_a_bulk_piece_never_arrives_in_time_the_copy_goes_on_with_small_ones()
    {
        Move(new HandOffDriver(new HandOffOptions()), true, losesBulk: true);

        Assert.Equal((Rows / 2, (Rows / 2) + 4), (pieces.Count, questions));
    }

    [Fact]
    public void The_next_piece_is_proposed_before_the_one_ahead_of_it_is_applied_but_never_a_third()
    {
        Assert.Equal(2, MoveWithSlowLog(loses: null));
        Assert.Equal((6, 6), (pieces.Count, questions));
    }

    [Theory]
    [InlineData(2), InlineData(3), InlineData(4), InlineData(5)]
    public void A_piece_that_does_not_reach_the_log_is_fetched_again_without_a_wait_for_the_timeout(int piece)
    {
        Assert.Equal(2, MoveWithSlowLog(loses: piece));
        Assert.InRange(questions, 7, 9);
    }

    /// <summary>The source answers at once, and the log takes its commands one at a time when nothing else is to do.
    /// </summary>
    /// <param name="loses">The number of a proposal that fails.</param>
    /// <returns>The most commands that were under way at once.</returns>
    private int MoveWithSlowLog(int? loses)
    {
        var driver = new HandOffDriver(new HandOffOptions());
        var (now, log, proposals, most) = (new MonotonicTime(0), new Queue<HandOffCommand>(), 0, 0);
        driver.Update(target.Machine.HandOffs, null, now);
        while (target.Shards() != "s0 c2 Serving")
        {
            Assert.True(now.Milliseconds < 500, "the move waits for a timeout");
            if (!driver.TryNextEffect(out var effect))
            {
                if (log.TryDequeue(out var logged))
                {
                    var isDone = target.Apply(logged) == "done";
                    pieces.AddRange(isDone && logged is Stage { Rows.IsEmpty: false } piece ? [piece] : []);
                    driver.Replied(logged, isDone ? new HandOffDone() : new HandOffRefused(HandOffRefusal.CursorMoved), now);
                    driver.Update(target.Machine.HandOffs, null, now);
                }

                driver.Tick(now = new MonotonicTime(now.Milliseconds + 5));
            }
            else if (effect is not ProposeHandOff { Command: var command })
            {
                CarryOut(driver, effect, now, losesBulk: false);
            }
            else if (++proposals == loses)
            {
                driver.Replied(command, null, now);
            }
            else
            {
                log.Enqueue(command);
                most = Math.Max(most, log.Count);
            }
        }

        Assert.Equal(source.Hash(0, 1), target.Hash(0, 2));
        return most;
    }

    private static int LevelOf(Stage piece) => CommandLevel.Of(HandOffCommandCodec.Encode(piece));

    private void Move(HandOffDriver driver, bool comesEarly, bool losesBulk = false)
    {
        var now = new MonotonicTime(0);
        driver.Update(target.Machine.HandOffs, null, now);
        while (target.Shards() != "s0 c2 Serving")
        {
            Assert.True(now.Milliseconds < 10_000, "the move does not end");
            var effects = new List<HandOffEffect>();
            while (driver.TryNextEffect(out var effect))
            {
                effects.Add(effect);
            }

            askedAhead += effects is [ProposeHandOff, AskGroup] ? 1 : 0;
            foreach (var effect in comesEarly ? effects.AsEnumerable().Reverse() : effects)
            {
                CarryOut(driver, effect, now, losesBulk);
            }

            now = new MonotonicTime(now.Milliseconds + (effects.Count == 0 ? 100 : 0));
            driver.Tick(now);
        }

        Assert.Equal(source.Hash(0, 1), target.Hash(0, 2));
    }

    private void CarryOut(HandOffDriver driver, HandOffEffect effect, MonotonicTime now, bool losesBulk)
    {
        if (effect is ProposeHandOff { Command: var command })
        {
            pieces.AddRange(command is Stage { Rows.IsEmpty: false } piece ? [piece] : []);
            Assert.Equal("done", target.Apply(command));
            driver.Replied(command, new HandOffDone(), now);
            driver.Update(target.Machine.HandOffs, null, now);
            return;
        }

        var question = ((AskGroup)effect).Question;
        questions += question is PullRows ? 1 : 0;
        if (!(losesBulk && question is PullRows { IsBulk: true }))
        {
            driver.Answered(source.Answer(HandOffMessageCodec.Decode(HandOffMessageCodec.Encode(question))), now);
        }
    }
}
