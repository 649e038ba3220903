using ShardedKv.Core.Keys;
using ShardedKv.Engine.HandOff;
using ShardedKv.Engine.Store;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Tests.HandOff;

/// <summary>A background copy rests for the sake of clients, but speeds up when it would not finish otherwise.
/// </summary>
public sealed class CopyThrottleTests
{
    private const int PieceMilliseconds = 10;
    private const long BegunAt = 5_000_000;

    private static readonly ShardId Shard = new(0);
    private static readonly ConfigNumber Move = new(2);

    private readonly HandOffDriver driver =
        new(new HandOffOptions { AnnouncedTimeMax = TimeSpan.FromSeconds(4) }) { IsBesideClients = true };

    private MonotonicTime now = new(BegunAt);
    private PullRows question;
    private byte rows;

    public CopyThrottleTests() => question = QuestionAfter(null);

    [Fact]
    public void Each_time_the_sources_log_outruns_the_copy_its_rests_are_halved()
    {
        var rests = new List<long>();
        for (var start = 0; start < 4; start++)
        {
            rests.AddRange(CopyPiece(), CopyPiece());
            driver.Answered(new PullRefused(Shard, Move, question.Since, PullRefusal.Compacted), now);
            Assert.IsType<StageAgain>(Proposal());
            question = QuestionAfter(null);
        }

        Assert.Equal([60, 60, 30, 30, 10, 10, 0, 0], rests);
    }

    [Fact]
    public void In_the_last_quarter_of_its_time_a_copy_does_not_rest()
    {
        while (now.Milliseconds + PieceMilliseconds < BegunAt + 3_000)
        {
            Assert.Equal(60, CopyPiece());
        }

        Assert.Equal((0, 0), (CopyPiece(), CopyPiece()));
    }

    [Fact]
    public void The_history_for_watchers_is_copied_without_rests_because_it_grows_with_every_write()
    {
        var history = StoreKeys.ChangesPrefix(KeyspaceId.Default, Shard, Move);
        byte[] KeyOf(long revision) => StoreKeys.Changes(history, new(revision))[StoreKeys.ShardPrefixBytes..];

        long[] rests = [CopyPiece(), CopyPiece(KeyOf(1)), CopyPiece(KeyOf(2)), CopyPiece(KeyOf(3))];

        Assert.Equal([60, 0, 0, 0], rests);
    }

    /// <returns>The milliseconds between the end of the piece and the request for the next one.</returns>
    private long CopyPiece(byte[]? key = null)
    {
        var row = new StagedRow(key ?? [2, ++rows], new byte[] { 1 });
        var ended = now = new MonotonicTime(now.Milliseconds + PieceMilliseconds);
        driver.Answered(new PulledRows(Shard, Move, question.Since, question.After, new(5), [row], false), now);
        question = QuestionAfter(Assert.IsType<Stage>(Proposal()).Next);
        return now.Milliseconds - ended.Milliseconds;
    }

    private HandOffCommand Proposal()
    {
        Assert.True(driver.TryNextEffect(out var effect));
        return Assert.IsType<ProposeHandOff>(effect).Command;
    }

    /// <summary>Tells the driver how far the group has copied, and lets time pass until it asks for more.</summary>
    private PullRows QuestionAfter(CopyCursor? stored)
    {
        var staging = new StagingShard(Shard, Move, new GroupId(1), stored);
        var view = new HandOffView(new GroupId(2), MovingGroup.Configuration(1, 1), [], [staging], [], []);
        driver.Update(view, MovingGroup.Configuration(2, 2), now);
        HandOffEffect? effect;
        while (!driver.TryNextEffect(out effect))
        {
            Assert.True(now.Milliseconds < BegunAt + 10_000, "the copy does not go on");
            driver.Tick(now = new MonotonicTime(now.Milliseconds + 1));
        }

        return Assert.IsType<PullRows>(Assert.IsType<AskGroup>(effect).Question);
    }
}
