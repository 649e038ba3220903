using ShardedKv.Actors.Messages;
using ShardedKv.Actors.Status;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Engine.Controller;
using ShardedKv.Engine.Drivers;
using ShardedKv.Engine.Nodes;
using ShardedKv.Raft;
using ShardedKv.Raft.Memberships;

namespace ShardedKv.Actors.Tests.Status;

/// <summary>What the controller makes of a report that came from another node.</summary>
public sealed class ReportedFactsTests
{
    private static readonly ReplicaReportRow Leader = new(1, 4, "leader", 3, "n1", 9, 9, 8, [])
    {
        Members = new MembersRow([4, 5], [9], IsSettled: true, 7, [new BehindRow(9, 3)]),
        Copies = [new CopyRow(2, 9, 3, true, 10, 1000, IsClose: true), new CopyRow(3, 9, 3, true, 10, 1000, IsClose: false)],
        Sizes = [new SizeRow(6, 4096)],
        IsClear = true,
    };

    [Fact]
    public void A_leader_tells_of_members_copies_and_sizes()
    {
        var replica = Assert.Single(Facts(Report(Leader)).Replicas);

        Assert.Equal((new GroupId(1), new ReplicaId(4), new Term(3), true, 7), (replica.Group, replica.Replica, replica.Term, replica.Leads, replica.PlacementVersion));
        Assert.Equal(Membership.Of(new(4), new(5)).WithLearners(new ReplicaId(9)), replica.Members);
        Assert.Equal(new PreCopy(new ShardId(2), new ConfigNumber(9), new GroupId(1)),
            Assert.Single(replica.NearlyCompleteCopies));
        Assert.Equal(KeyValuePair.Create(new ShardId(6), 4096L), Assert.Single(replica.ShardBytes));
        Assert.Equal(new ConfigNumber(8), replica.EmptyAt);
    }

    [Fact]
    public void What_only_a_leader_knows_is_taken_from_nobody_else()
    {
        var replica = Assert.Single(Facts(Report(Leader with { Role = "follower", Serving = [1] })).Replicas);

        Assert.Equal((false, null, null), (replica.Leads, replica.Members, replica.EmptyAt));
        Assert.Empty(replica.NearlyCompleteCopies);
        Assert.Empty(replica.ShardBytes);
    }

    [Fact]
    public void Members_that_are_about_to_change_are_no_fact_yet() =>
        Assert.Null(Assert.Single(Facts(Report(Leader with { Members = Leader.Members! with { IsSettled = false } })).Replicas).Members);

    [Fact]
    public void A_node_tells_of_its_disk_its_program_and_whom_it_speaks_with()
    {
        var facts = Facts(Report() with { RefusesWrites = true, JournalWriteMilliseconds = 40, IsStopping = true, FeatureLevel = 5, Heard = [new HeardRow("n2", "h:2")] });

        Assert.Equal(new DiskReport(false, TimeSpan.FromMilliseconds(40)) { IsStopping = true }, facts.Disk);
        Assert.Equal((new NodeName("n1"), 5), (facts.Node, facts.FeatureLevel));
        Assert.Equal(KeyValuePair.Create(new NodeName("n2"), "h:2"), Assert.Single(facts.PeerAddresses));
        Assert.Equal(DiskReport.Fine, Facts(Report()).Disk);
    }

    private static NodeReport Report(params ReplicaReportRow[] rows) => new("n1", "", "", [.. rows]);

    private static NodeFacts Facts(NodeReport report) => ReportedFacts.Of(NodeReport.Decode(report.Encode()));
}
