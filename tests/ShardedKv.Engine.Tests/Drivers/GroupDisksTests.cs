using System.Collections.Immutable;
using ShardedKv.Engine.Drivers;
using ShardedKv.Raft;
using ShardedKv.Raft.Memberships;

namespace ShardedKv.Engine.Tests.Drivers;

/// <summary>Disks are written as one word each, in the replicas' order: what a write takes in milliseconds, "full", "away" for one that cannot be heard, or "stopping".</summary>
public sealed class GroupDisksTests
{
    [Theory]
    [InlineData("full", "full", false), InlineData("full", "0", true), InlineData("0", "full", false), InlineData("full", "5000", true)]
    [InlineData("200", "0", true), InlineData("180", "0", false), InlineData("200", "20", true), InlineData("400", "60", false), InlineData("600", "60", true)]
    [InlineData("stopping", "full", true), InlineData("full", "stopping", false), InlineData("stopping", "stopping", false)]
    public void A_disk_is_worse_when_its_node_stops_when_it_alone_is_full_or_takes_ten_times_as_long(string one, string other, bool isWorse) =>
        Assert.Equal(isWorse, Report(one)!.Value.IsWorseThan(Report(other)!.Value));

    [Theory]
    [InlineData("full 0 0", "1"), InlineData("full full 0", ""), InlineData("full full full", ""), InlineData("full 0 away", ""), InlineData("0 full 0 full 0", "2 4")]
    [InlineData("900 0 0", "1"), InlineData("900 900 900", ""), InlineData("900 900 0", ""), InlineData("900 40 full", "3")]
    [InlineData("stopping 0 0", "1"), InlineData("stopping stopping 0", ""), InlineData("stopping 0 away", ""), InlineData("stopping 0", "")]
    public void A_replica_holds_its_group_up_when_a_majority_is_there_and_writes_much_better(string disks, string holdUp)
    {
        var (known, members) = Parse(disks);

        Assert.Equal(holdUp, string.Join(' ', members.Voters.Where(replica => known.HoldsUp(replica, members)).Select(replica => replica.Value)));
    }

    [Theory]
    [InlineData("full 0 0", true), InlineData("full full 0", false), InlineData("full away away", false), InlineData("full 0 away", false), InlineData("full", false), InlineData("0 full", false)]
    [InlineData("stopping stopping stopping", true)]
    public void Writes_need_room_on_a_majority_whoever_leads(string disks, bool haveRoom)
    {
        var (known, members) = Parse(disks);

        Assert.Equal(haveRoom, known.HaveSpace(members));
    }

    [Fact]
    public void While_members_change_both_majorities_count()
    {
        var (known, _) = Parse("0 full full 0 0");
        ImmutableArray<ReplicaId> before = [new(1), new(2), new(3)], after = [new(1), new(4), new(5)];

        Assert.False(known.HaveSpace(new Membership(after, before, [])));
        Assert.True(known.HaveSpace(new Membership(after)));
    }

    [Fact]
    public void A_quick_disk_says_the_same_whatever_it_takes_exactly()
    {
        Assert.Equal(DiskReport.Fine, DiskReport.Of(hasSpace: true, TimeSpan.FromMilliseconds(19)));
        Assert.Equal(
            TimeSpan.FromMilliseconds(40), DiskReport.Of(hasSpace: true, TimeSpan.FromMilliseconds(59)).WriteTime);
    }

    internal static GroupDisks Of(string disks) => Parse(disks).Known;

    private static (GroupDisks Known, Membership Members) Parse(string disks)
    {
        var reports = disks.Split(' ').Select((word, place) => (Replica: new ReplicaId(place + 1), Report: Report(word))).ToArray();
        return (
            new GroupDisks(reports.Where(pair => pair.Report is not null).ToImmutableDictionary(pair => pair.Replica, pair => pair.Report!.Value)),
            Membership.Of(reports.Select(pair => pair.Replica)));
    }

    private static DiskReport? Report(string word) => word switch
    {
        "away" => null,
        "full" => new DiskReport(false, TimeSpan.Zero),
        "stopping" => DiskReport.Fine with { IsStopping = true },
        _ => new DiskReport(true, TimeSpan.FromMilliseconds(int.Parse(word))),
    };
}
