using ShardedKv.Core.Bootstrap;
using ShardedKv.Core.Configurations;
using ShardedKv.Engine.Bootstrap;
using ShardedKv.Engine.Tests.Meta;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Tests.Bootstrap;

/// <summary>Which of two clusters stops when they meet, and which meetings must not disturb a node.</summary>
public sealed class SecondClusterTests
{
    private const long Minute = 60_000;
    private const long Day = 24 * 60 * Minute;
    private const long Founded = 1_000 * Day;
    private const long Soon = Founded + Minute;
    private const long Later = Founded + (30 * Day);

    private static readonly ClusterId Released = new(new Guid("cccccccc-0000-4000-8000-ffffffffffff"));
    private static readonly NodeRecord Self = MetaUnderTest.Node(1);
    private static readonly ClusterId Own = ClusterAges.NewId(Guid.AllBitsSet, Founded);

    private static readonly ClusterCall Call =
        new(new NodeName("n7"), ClusterAges.NewId(Guid.Empty, Founded - Day), Self.Name)
        {
            CalleeAddress = Self.Address,
            Leads = true,
        };

    [Fact]
    public void An_empty_node_joins_only_a_cluster_that_calls_it_by_name_or_is_too_old_to_say_whom_it_calls()
    {
        var entry = new ClusterEntry(Self, [Self.Name], kept: null, Own, "/data", listens: true);

        Assert.False(entry.Called(Call with { Callee = new NodeName("n9") }, Later));
        Assert.True(entry.IsListening);
        Assert.True(entry.Called(Call with { Callee = null }, Later));
        Assert.False(entry.Called(Call with { Cluster = Own }, Later));
        entry.StopListening();

        Assert.True(entry.TryNextEffect(out var effect));
        Assert.Equal(new ClusterIsThere(Call.From, Call.Cluster), effect);
        Assert.False(entry.TryNextEffect(out _));
    }

    [Fact]
    public void A_cluster_of_three_yields_only_to_an_older_working_one_that_had_a_member_in_its_founders_place()
    {
        Assert.True(Yields(Call));
        Assert.True(Yields(Call with { Cluster = Released }));
        Assert.False(Yields(Call with { Cluster = ClusterAges.NewId(Guid.Empty, Founded + Day) }));
        Assert.False(Yields(Call with { Leads = false }));
        Assert.False(Yields(Call with { CalleeAddress = "elsewhere:1" }));
        Assert.False(Yields(Call with { Callee = null }));
        Assert.False(Yields(Call with { Callee = new NodeName("n9") }));
    }

    [Fact]
    public void A_call_of_an_earlier_release_stops_only_a_new_cluster()
    {
        var call = Call with { Cluster = Released, Callee = null };

        Assert.True(Yields(call, Soon));
        Assert.False(Yields(call with { Leads = false }, Soon));
        Assert.False(Yields(call, Later));
    }

    [Fact]
    public void A_founder_that_has_moved_to_the_address_of_another_stores_member_goes_on()
    {
        var moved = Self with { Address = "elsewhere:1" };
        var entry = Member(moved);

        entry.Called(Call with { CalleeAddress = moved.Address }, Later);

        Assert.Null(entry.YieldedTo);
    }

    [Fact]
    public void Only_the_first_bootstrap_node_objects_and_only_to_a_younger_cluster_that_had_a_member_in_its_place()
    {
        var younger = Call with { Cluster = ClusterAges.NewId(Guid.Empty, Founded + Day) };
        var second = MetaUnderTest.Node(2);
        var callOfSecond = younger with { Callee = second.Name, CalleeAddress = second.Address };

        Assert.True(Member(Self).Objects(younger));
        Assert.False(Member(Self).Objects(Call));
        Assert.False(Member(Self).Objects(younger with { CalleeAddress = "" }));
        Assert.False(Member(Self, candidate: Own).Objects(younger));
        Assert.False(Member(second).Objects(callOfSecond));
    }

    [Theory, InlineData("n1", true), InlineData("n3", false)]
    public void A_member_yields_to_the_objection_of_its_first_bootstrap_node(string from, bool yields)
    {
        var entry = Member(MetaUnderTest.Node(2));

        entry.Called(new ClusterCall(new NodeName(from), Call.Cluster, null) { ObjectedAt = Later }, Later);

        Assert.Equal(yields, entry.YieldedTo == Call.Cluster);
    }

    /// <param name="age">Of this node's cluster, in minutes. The other times are in minutes too.</param>
    /// <param name="earlier">How long before it the other cluster was really founded.</param>
    /// <param name="behind">How far the other cluster's clock is behind.</param>
    [Theory]
    [InlineData(50_000, 10, 0, true, true)]
    [InlineData(50_000, -10, 0, true, false)]
    [InlineData(50_000, 10, 0, false, false)]
    [InlineData(30, 10, 0, false, true)]
    [InlineData(50_000, -49_000, 900_000, true, false)]
    [InlineData(30, -20, 900_000, true, false)]
    [InlineData(30, 50_000, -900_000, true, true)]
    public void The_younger_cluster_yields_even_if_one_has_a_wrong_clock_but_not_for_a_stale_address(
        long age, long earlier, long behind, bool isMutual, bool yields)
    {
        var entry = Member(MetaUnderTest.Node(2));
        var now = Founded + (age * Minute);
        var other = ClusterAges.NewId(Guid.Empty, Founded - ((earlier + behind) * Minute));

        entry.Discovered(new OtherCluster(other, now - (behind * Minute), isMutual), now);

        Assert.Equal(yields, entry.YieldedTo == other);
    }

    [Fact]
    public void A_cluster_that_an_earlier_release_founded_never_yields_to_discovery()
    {
        Assert.False(ClusterAges.MustYield(Released, new OtherCluster(Own, Later, IsMutual: true), Later));
        Assert.True(ClusterAges.MustYield(Own, new OtherCluster(Released, Later, IsMutual: true), Later));
        Assert.True(ClusterAges.MustYield(Own, new OtherCluster(Released, null, IsMutual: false), Soon));
        Assert.False(ClusterAges.MustYield(Own, new OtherCluster(Released, null, IsMutual: false), Later));
    }

    [Theory, InlineData(5 * Minute, false), InlineData(29 * Day, false), InlineData(31 * Day, true)]
    public void An_established_cluster_yields_only_to_a_node_that_was_running_at_its_founding(long runsFor, bool yields)
    {
        var other = new OtherCluster(Call.Cluster, Later, IsMutual: true) { RunsFor = runsFor };

        Assert.Equal(yields, ClusterAges.MustYield(Own, other, Later));
    }

    [Fact]
    public void A_node_still_looks_for_other_clusters_every_minute_after_a_day()
    {
        var pace = new WatchPace();
        int LookUpsIn(TimeSpan time) => Enumerable.Range(0, (int)(time / SearchPace.Tick)).Count(_ => pace.IsDue());

        Assert.Equal(60, LookUpsIn(TimeSpan.FromMinutes(5)));
        Assert.Equal(24 * 60, LookUpsIn(TimeSpan.FromDays(1)));
        Assert.Equal(10, LookUpsIn(TimeSpan.FromMinutes(10)));
    }

    [Fact]
    public void A_node_that_has_waited_long_for_discovery_gives_its_contacts_time_to_answer()
    {
        var self = new FirstNode(Self.Name, Self.Incarnation, Self.Address);
        var gathering = new Gathering(self, total: 1, GatheringRecord.None, isMember: false, new MonotonicTime(0));

        gathering.Look([self.Address, "member:1"], new MonotonicTime(Minute));

        Assert.StartsWith("an answer from member:1", gathering.WaitingFor, StringComparison.Ordinal);
        Assert.Equal(["member:1"], gathering.Unanswered);
    }

    private static ClusterEntry Member(NodeRecord node, ClusterId candidate = default)
    {
        var record = MetaUnderTest.Bootstrap(3) with { Cluster = Own };
        return new ClusterEntry(node, [.. record.Members.Select(member => member.Name)], record, candidate, "/data");
    }

    private static bool Yields(ClusterCall call, long now = Later)
    {
        var entry = Member(Self);
        entry.Called(call, now);
        return entry.YieldedTo == call.Cluster;
    }
}
