using System.Collections.Immutable;
using ShardedKv.Core.Configurations;
using ShardedKv.Engine.HandOff;
using ShardedKv.Engine.Integrity;
using ShardedKv.Engine.Drivers;
using ShardedKv.Engine.Meta;
using ShardedKv.Engine.Network;
using ShardedKv.Engine.Replicas;
using ShardedKv.Engine.Snapshots;
using ShardedKv.Engine.Store;
using ShardedKv.Engine.Tests.Drivers;
using ShardedKv.Engine.Tests.Network;
using ShardedKv.Raft;
using ShardedKv.Raft.Memberships;
using ShardedKv.Raft.Snapshots;

namespace ShardedKv.Engine.Tests.Replicas;

/// <summary>A group has voters on n1 to n3, and a read-only replica on n4 that must not hold them up.</summary>
public sealed class ReadOnlyReplicaTests
{
    private static readonly ReplicaId Learner = new(4);
    private static readonly NodeName LearnersNode = new("n4");
    private static readonly Membership Members = DriverUnderTest.Three.WithLearners(Learner);

    private static readonly Placement Placed =
        new(new GroupId(1), 1, [PlacedOn(1), PlacedOn(2), PlacedOn(3)]) { ReadOnly = [PlacedOn(4)] };

    private static readonly ImmutableSortedDictionary<ReplicaId, NodeName> Nodes =
        Placed.Hosted.ToImmutableSortedDictionary(placed => placed.Replica, placed => placed.Node);

    [Fact]
    public void Raft_learns_from_the_placement_which_learners_are_read_only()
    {
        var driver = LeaderWithLearner();
        var nodes = new GroupNodes(driver);

        nodes.ApplyPlacement(Placed);
        Assert.Equal([false, false, true], driver.Status.Followers.Select(follower => follower.IsReadOnly));

        nodes.ApplyPlacement(Placed with { ReadOnly = [] });
        Assert.Equal([false, false, false], driver.Status.Followers.Select(follower => follower.IsReadOnly));
    }

    [Theory]
    [InlineData(false, false), InlineData(true, true)]
    public void A_read_only_node_that_is_full_or_stopping_keeps_no_group_awake(bool hasSpace, bool isStopping)
    {
        var nodes = new GroupNodes(DriverUnderTest.Leader());
        var disk = new DiskReport(hasSpace, TimeSpan.Zero) { IsStopping = isStopping };
        nodes.SetLocations(Nodes);
        nodes.SetDiskReports(
            Nodes.Values.ToImmutableDictionary(node => node, node => node == LearnersNode ? disk : DiskReport.Fine));
        Assert.True(nodes.Disks.NeedLeadersMoved);

        nodes.ApplyPlacement(Placed);

        Assert.False(nodes.Disks.NeedLeadersMoved);
        Assert.Null(nodes.Refusal);
    }

    [Fact]
    public void An_absent_read_only_replica_holds_no_more_of_the_log_than_its_tail()
    {
        var limits = new CompactionOptions { EntriesMin = 1, TailEntriesMax = 5 };
        var driver = LeaderWithLearner(new DriverOptions { Compaction = limits });
        new GroupNodes(driver).ApplyPlacement(Placed);
        for (var tag = 1; tag <= 20; tag++)
        {
            DriverUnderTest.Commit(driver, tag);
        }

        DriverUnderTest.Acknowledge(driver, DriverUnderTest.Third, 22);
        driver.StoreDurable(new LogIndex(22));

        Assert.Equal(new LogIndex(17), driver.Status.LogStart.Index);
    }

    [Theory]
    [InlineData(false, true), InlineData(true, false)]
    public void A_shard_move_does_not_wait_for_a_slow_read_only_replica(bool isReadOnly, bool waits)
    {
        var followers = new SlowFollowers();

        IsWaitedFor(match: 1);

        Assert.Equal(waits, IsWaitedFor(match: 2));

        bool IsWaitedFor(long match) => followers.AreWaitedFor(
            [new FollowerStatus(Learner, new LogIndex(match)) { IsReadOnly = isReadOnly }],
            _ => true,
            new MonotonicTime(match));
    }

    [Fact]
    public void The_round_trip_to_a_read_only_node_lengthens_only_its_own_waits()
    {
        var far = new LinkState(null, TimeSpan.FromMilliseconds(200), CanRelay: true);
        var own = new LinkMap(LearnersNode).With(new NodeName("n1"), far).WithReadOnly([LearnersNode]);
        var voters = Distances.Of(3).With(LearnersNode, far).WithReport(LearnersNode, own.Own)
            .WithReport(new NodeName("n2"), own.Own.Clear().Add(LearnersNode, far));

        var told = voters.WithReadOnly([LearnersNode]);

        Assert.Equal(TimeSpan.FromMilliseconds(3), told.LongestRoundTrip);
        Assert.Equal(TimeSpan.FromMilliseconds(200), told.WithReadOnly([]).LongestRoundTrip);
        Assert.Equal(TimeSpan.FromMilliseconds(200), own.LongestRoundTrip);
        Assert.Same(told, told.WithReadOnly([LearnersNode]));
    }

    [Fact]
    public void A_voter_gets_its_chunks_first_however_much_a_read_only_replica_has_asked_for()
    {
        var (server, id) = (new SnapshotServer<string>(), new SnapshotId(9));
        server.Made(id, 5);
        for (var question = 0; question < 100; question++)
        {
            server.Enqueue("read-only", Learner, id, new SnapshotStep.AskChunks(0, 5), isReadOnly: true);
        }

        server.Enqueue("voter", DriverUnderTest.Second, id, new SnapshotStep.AskChunks(0, 2));

        var served = new List<string>();
        while (served.Count < 4)
        {
            if (server.TryNext(out var next, out _))
            {
                served.Add($"{next.Origin} {next.Next}");
            }
        }

        Assert.Equal(["voter 0", "voter 1", "read-only 0", "read-only 1"], served);
    }

    [Fact]
    public void A_voter_that_refetches_its_store_displaces_a_read_only_replica_but_not_the_reverse()
    {
        var asked = new OnDemandSnapshot();
        var (ofLearner, ofVoter) = (new SnapshotId(-1), new SnapshotId(-2));
        asked.HandleMissing(ofLearner, isManifest: true, isReadOnly: true);

        Assert.Equal(ofLearner, asked.HandleMissing(ofVoter, isManifest: true).Drop);
        Assert.Equal(
            new AskedStep(SnapshotStep.Gone.Instance, null, null),
            asked.HandleMissing(ofLearner, isManifest: true, isReadOnly: true));

        asked.Expire();
        Assert.Equal(ofLearner, asked.HandleMissing(ofLearner, isManifest: true, isReadOnly: true).Make);
    }

    [Fact]
    public void A_read_only_replica_is_the_last_to_be_asked_for_its_store()
    {
        var sources = new StoreSources(DriverUnderTest.Self, first: null);

        var order = Enumerable.Range(0, 3).Select(_ => sources.Next(Nodes, DriverUnderTest.Second)!.Value.Value);

        Assert.Equal([3, 4, 2], order);
    }

    [Fact]
    public void A_read_only_replica_has_no_voice_against_a_voter_but_is_judged_by_the_voters()
    {
        var (right, wrong) = (StateWith(hash: 10), StateWith(hash: 11));
        var (voter, learner) = (new StateComparison(DriverUnderTest.Self), new StateComparison(Learner));

        voter.Add(DriverUnderTest.Self, right, Members);
        voter.Add(DriverUnderTest.Second, wrong, Members);
        Assert.Null(voter.Add(Learner, wrong, Members));

        learner.Add(Learner, wrong, Members);
        Assert.Null(learner.Add(DriverUnderTest.Self, right, Members));
        Assert.IsType<HashComparison.SelfDiffers>(learner.Add(DriverUnderTest.Third, right, Members));
    }

    private static ReplicaPlacement PlacedOn(int node) => new(new ReplicaId(node), new NodeName($"n{node}"), default);

    private static StateCheckpoint StateWith(ulong hash) =>
        new(new LogIndex(5), [new SectionHash(StateSection.Records, hash)]);

    private static RaftDriver LeaderWithLearner(DriverOptions? options = null)
    {
        var driver = DriverUnderTest.Leader(options);
        driver.ChangeMembers(new MembershipTag(1), Members);
        Drive.AllOf(driver);
        DriverUnderTest.Acknowledge(driver, DriverUnderTest.Second, 2);
        Drive.AllOf(driver);
        return driver;
    }
}
