using ShardedKv.Core.Configurations;
using ShardedKv.Engine.Bootstrap;
using ShardedKv.Engine.Histories;
using ShardedKv.Engine.Meta;
using ShardedKv.Engine.Tests.Members;
using ShardedKv.Engine.Tests.Meta;

namespace ShardedKv.Engine.Tests.Bootstrap;

/// <summary>The node n1 has lost its disk and founded a cluster, and meets n2 of the cluster that it had.</summary>
public sealed class EmptyVoterTests
{
    private const long Minute = 60_000;
    private const long Day = 24 * 60 * Minute;
    private const long Founded = 1_000 * Day;

    private static readonly ClusterId Old = ClusterAges.NewId(Guid.Empty, Founded - Day);
    private static readonly ClusterId New = ClusterAges.NewId(Guid.AllBitsSet, Founded);

    [Theory, InlineData(1, Minute), InlineData(1, 30 * Day), InlineData(2, Minute), InlineData(2, 30 * Day)]
    public void It_stops_at_any_age_for_a_node_that_cannot_have_a_majority_without_it(int voters, long age)
    {
        var (empty, survivor) = (Known(1, StateOf(New, 1), age), Known(2, StateOf(Old, voters), age));

        Meet(empty, survivor);
        Meet(survivor, empty);

        Assert.Equal((true, false), (empty.IsStopped, survivor.IsStopped));
        Assert.Equal(("cluster-yielded", "voter-lost"), (empty.Finding!.Code, survivor.Finding!.Code));
        Assert.All([empty.StopReason, empty.Finding.Remedy, survivor.Finding.Remedy], text => Assert.Contains(
            $"`skv recover --address {MetaUnderTest.Node(2).HttpAddress}`", text, StringComparison.Ordinal));
    }

    [Theory, InlineData(Minute, true), InlineData(30 * Day, false)]
    public void A_cluster_that_has_grown_to_three_voters_stops_only_in_its_first_hour(long age, bool stops) =>
        Assert.Equal(stops, Meet(Known(1, StateOf(New, 3), age), Known(2, StateOf(Old, 1), age)));

    [Fact]
    public void It_goes_on_beside_a_leftover_of_three_voters_and_beside_a_node_without_a_copy()
    {
        Assert.False(Meet(Known(1, StateOf(New, 1)), Known(2, StateOf(Old, 3))));
        Assert.False(Meet(Known(1, StateOf(New, 1)), Known(3, StateOf(Old, 1))));
    }

    [Fact]
    public void The_original_voter_goes_on_beside_a_standby_of_the_accident() =>
        Assert.False(Meet(Known(1, StateOf(Old, 1)), Known(2, StateOf(New, 1))));

    [Theory, InlineData(true), InlineData(false)]
    public void A_restored_cluster_stops_only_if_it_has_restored_by_itself(bool onStart)
    {
        var ancestors = System.Text.Encoding.UTF8.GetBytes($"{Old}");
        var restored = StateOf(New, 1) with { Origin = new OriginRecord(false, "point", "", ancestors) };

        Assert.Equal(onStart, Meet(Known(1, restored, restoresOnStart: onStart), Known(2, StateOf(Old, 1))));
    }

    [Fact]
    public void The_operator_can_keep_the_new_cluster()
    {
        var (empty, survivor) = (Known(1, StateOf(New, 1)), Known(2, StateOf(Old, 1)));
        Meet(empty, survivor);

        Assert.Null(empty.Keep(empty.Own!.History.Name()));

        Assert.False(Meet(empty, survivor));
    }

    [Theory, InlineData(false), InlineData(true)]
    public void A_founder_takes_no_state_of_another_cluster(bool namesItAsDrained)
    {
        var self = MetaUnderTest.Node(1);
        var entry = new ClusterEntry(self, [self.Name], MetaUnderTest.Bootstrap(1), New, "/data");
        var foreign = StateOf(Old, 3) with { Drained = namesItAsDrained ? [new(self.Name, self.Incarnation)] : [] };

        Assert.False(entry.CheckState(foreign));
        Assert.Null(entry.ExitReason);
        Assert.True(entry.CheckState(MetaUnderTest.Initialized(1).State));
    }

    /// <summary>A cluster with one voter also has a standby.</summary>
    private static MetaState StateOf(ClusterId cluster, int voters)
    {
        var fleet = new Fleet(voters, groups: 1, auto: true);
        fleet.Add(2);
        fleet.Run();
        return fleet.State with { Cluster = cluster };
    }

    private static KnownHistories Known(int node, MetaState state, long age = Minute, bool restoresOnStart = false)
    {
        var known = new KnownHistories(MetaUnderTest.Node(node), "/data", new(null, HasReplicas: true), _ => { })
        {
            RestoresOnStart = restoresOnStart,
        };
        known.ApplyState(state);
        known.Enter(state.Cluster);
        known.Tick(Founded + age, hasMajority: node == 1, writtenAt: Founded + age);
        return known;
    }

    /// <returns>Whether the first node has stopped.</returns>
    private static bool Meet(KnownHistories own, KnownHistories other)
    {
        var report = HistoryReport.Decode(other.Own!.Encode())!;
        own.Meet(new Meeting(report) { IsWhereOwnClusterIsExpected = true, MayBeIntended = true });
        return own.IsStopped;
    }
}
