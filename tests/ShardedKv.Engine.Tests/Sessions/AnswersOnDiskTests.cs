using System.Text;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.HandOff;
using ShardedKv.Engine.Sessions;
using ShardedKv.Engine.Tests.Groups;
using ShardedKv.Engine.Tests.HandOff;
using ShardedKv.Raft;
using static ShardedKv.Engine.Tests.Groups.GroupUnderTest;

namespace ShardedKv.Engine.Tests.Sessions;

/// <summary>The answers to writes with IDs that a shard does not hold in memory.</summary>
public sealed class AnswersOnDiskTests
{
    private const long Lifetime = 3_600_000;

    /// <summary>One answer and its index row, as level 53 stores them. These bytes must never change.</summary>
    private const string StoredRows =
        "01FF000000003B9ACA002D7B26F79C3C53CB1C097930F292E4FF=08011A060801100118012210DD0FC80B109A47F51F789154F2C"
        + "99A41 092D7B26F79C3C53CB1C097930F292E4FF=000000003B9ACA00";

    private static readonly Append Visit = new(Key.FromText(MovingGroup.KeyOf(0, 2)), "v"u8.ToArray());
    private static readonly StoreLimits TwoIds = new() { SessionsMax = 2 };

    [Fact]
    public void A_shard_that_is_full_of_ids_takes_more_once_the_level_has_risen()
    {
        var group = Serving(TwoIds, shards: 1);
        group.ApplyAll(Identified(1, Visit), Identified(2, Visit));
        Assert.IsType<Busy>(group.Apply(Identified(3, Visit)));

        Assert.Equal(new Done(new Revision(3)), group.Apply(Raised(3)));
        group.Reopen();

        // The last retry comes through a node that has not heard of the level.
        Assert.Equal(new Done(new Revision(1)), group.Apply(Raised(1)));
        Assert.Equal(new Done(new Revision(3)), group.Apply(Raised(3, openedAt: 500)));
        Assert.Equal(new Done(new Revision(3)), group.Apply(Identified(3, Visit)));
        var other = Identified(3, Visit with { Value = "w"u8.ToArray() });
        Assert.Equal(RejectReason.RequestIdReused, Assert.IsType<Rejected>(group.Apply(other)).Reason);
    }

    [Fact]
    public void An_id_that_comes_twice_in_one_entry_is_applied_once()
    {
        var group = Serving(TwoIds, shards: 1);

        group.ApplyAll(Raised(1), Raised(1, openedAt: 1));

        Assert.Equal(new Done(new Revision(2)), group.Apply(Raised(2)));
    }

    [Fact]
    public void The_stored_rows_keep_their_bytes()
    {
        var group = Serving(TwoIds, shards: 1);

        group.Apply(Raised(1));

        Assert.Equal(StoredRows, string.Join(' ', RowsOf(group)));
    }

    [Fact]
    public void Entries_remove_expired_answers_faster_than_they_add_new_ones()
    {
        const int Large = 2 * SessionTable.ExpiredPerEntryMax;
        var group = Serving(TwoIds, shards: 1);
        group.ApplyAll([.. Enumerable.Range(0, Large + 10).Select(id => Raised(id))]);
        group.Now = Start.After(Lifetime + 1);

        // An expired ID counts as new, and its old answer goes without the new one's index row.
        group.ApplyAll([.. Enumerable.Range(0, Large).Select(id => Raised(id, openedAt: Lifetime))]);

        Assert.Equal(2 * Large, RowsOf(group).Count);
        Assert.Equal(new Done(new Revision(Large + 11)), group.Apply(Raised(0, openedAt: Lifetime)));
    }

    /// <summary>Answers come, expire and are given again while the shard is copied.</summary>
    [Theory]
    [InlineData(1), InlineData(2), InlineData(3), InlineData(4), InlineData(5), InlineData(6)]
    public void A_move_takes_exactly_the_answers_that_its_source_has(int seed)
    {
        var (random, first, next) =
            (new Random(seed), MovingGroup.Configuration(1, 1, 1), MovingGroup.Configuration(2, 2, 1));
        var (source, target) = (new MovingGroup(1).At(first), new MovingGroup(2).At(first));
        var driver = new HandOffDriver(new HandOffOptions());
        Write(1_500);
        Write(1_500);
        for (var step = 0; step < 40 || !target.Machine.HandOffs.Staging.IsEmpty; step++)
        {
            Assert.InRange(step, 0, 1_000);
            if (step < 30)
            {
                source.Now = source.Now.After(random.Next((int)Lifetime / 8));
                Write(random.Next(1, 400));
            }
            else if (step == 30)
            {
                _ = (source.At(next), target.At(next));
            }

            var now = new MonotonicTime(step * 1_000L);
            driver.Update(target.Machine.HandOffs, step < 30 ? next : null, now);
            driver.Tick(now);
            while (driver.TryNextEffect(out var effect))
            {
                if (effect is AskGroup { Question: PullRows or PullChanges } asked)
                {
                    driver.Answered(source.Answer(asked.Question), now);
                }
                else if (effect is ProposeHandOff proposal)
                {
                    // The copy would begin again if its hash differed.
                    Assert.IsNotType<StageAgain>(proposal.Command);
                    Assert.Equal("done", target.Apply(proposal.Command));
                }
            }
        }

        Assert.Contains("\n09", source.Rows(0, 1), StringComparison.Ordinal);
        Assert.Equal(source.Rows(0, 1), target.Rows(0, 2));
        Assert.Equal(source.Store.Dump(), source.DumpOfAnotherReplica(reopens: true));

        void Write(int count) => source.Apply(
        [
            .. Enumerable.Range(0, count).Select(_ => CommandCodec.Encode(Identified(
                random.Next(6_000),
                new Put(Visit.Key, Encoding.UTF8.GetBytes("v")),
                source.Now.UnixMilliseconds - Start.UnixMilliseconds - random.Next(60_000)) with
            {
                Level = FeatureLevels.AnswersOnDisk,
            })),
        ]);
    }

    private static Command Raised(int id, long openedAt = 0) =>
        Identified(id, Visit, openedAt) with { Level = FeatureLevels.AnswersOnDisk };

    /// <returns>The answers on disk and their index rows, without what names the shard.</returns>
    private static List<string> RowsOf(GroupUnderTest group) =>
    [
        .. group.Store.Dump().Split('\n').Where(row => row.StartsWith("01", StringComparison.Ordinal))
            .Select(row => row[34..]).Where(row => row[..4] == "01FF" || row[..2] == "09"),
    ];
}
