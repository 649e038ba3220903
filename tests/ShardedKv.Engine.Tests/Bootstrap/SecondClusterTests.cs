using System.Collections.Immutable;
using ShardedKv.Core.Configurations;
using ShardedKv.Engine.Bootstrap;
using ShardedKv.Engine.Histories;
using ShardedKv.Engine.Meta;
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

        Assert.False(entry.HandleCall(Call with { Callee = new NodeName("n9") }));
        Assert.True(entry.IsListening);
        Assert.True(entry.HandleCall(Call with { Callee = null }));
        Assert.False(entry.HandleCall(Call with { Cluster = Own }));
        entry.StopListening();

        Assert.True(entry.TryNextEffect(out var effect));
        Assert.Equal(new ClusterIsThere(Call.From, Call.Cluster), effect);
        Assert.False(entry.TryNextEffect(out _));
    }

    [Fact]
    public void A_new_cluster_yields_only_to_an_older_working_one_that_had_a_member_in_its_founders_place()
    {
        Assert.True(Yields(Call));
        Assert.False(Yields(Call, Later));
        Assert.True(Yields(Call with { Cluster = Released }));
        Assert.False(Yields(Call with { Cluster = ClusterAges.NewId(Guid.Empty, Founded + Day) }));
        Assert.False(Yields(Call with { Leads = false }));
        Assert.False(Yields(Call with { CalleeAddress = "elsewhere:1" }));
        Assert.False(Yields(Call with { Callee = new NodeName("n9") }));
    }

    [Fact]
    public void A_founder_that_has_moved_to_the_address_of_another_stores_member_goes_on()
    {
        var moved = Self with { Address = "elsewhere:1" };
        var entry = Member(moved);

        entry.HandleCall(Call with { CalleeAddress = moved.Address });

        Assert.False(entry.Histories.IsStopped);
    }

    [Fact]
    public void Only_the_first_bootstrap_node_objects_and_only_to_a_younger_cluster_that_had_a_member_in_its_place()
    {
        var younger = Call with { Cluster = ClusterAges.NewId(Guid.Empty, Founded + Day) };
        var second = MetaUnderTest.Node(2);
        var callOfSecond = younger with { Callee = second.Name, CalleeAddress = second.Address };

        Assert.True(Member(Self).ShouldObjectTo(younger));
        Assert.False(Member(Self).ShouldObjectTo(Call));
        Assert.False(Member(Self).ShouldObjectTo(younger with { CalleeAddress = "" }));
        Assert.False(Member(Self, candidate: Own).ShouldObjectTo(younger));
        Assert.False(Member(second).ShouldObjectTo(callOfSecond));
    }

    [Theory, InlineData("n1", true), InlineData("n3", false)]
    public void A_member_yields_to_the_objection_of_its_first_bootstrap_node(string from, bool yields)
    {
        var entry = Member(MetaUnderTest.Node(2));

        entry.HandleCall(new ClusterCall(new NodeName(from), Call.Cluster, null) { ObjectedAt = Soon });

        Assert.Equal(yields, entry.Histories.IsStopped);
    }

    /// <param name="age">Of this node's cluster, in minutes. The other times are in minutes too.</param>
    /// <param name="earlier">How long before it the other cluster was really founded.</param>
    /// <param name="behind">How far the other cluster's clock is behind.</param>
    [Theory]
    [InlineData(30, 10, 0, true)]
    [InlineData(30, -10, 0, false)]
    [InlineData(61, 10, 0, false)]
    [InlineData(50_000, 10, 0, false)]
    [InlineData(30, -20, 900_000, false)]
    [InlineData(30, 50_000, -900_000, true)]
    public void The_younger_cluster_yields_in_its_first_hour_even_if_one_has_a_wrong_clock(
        long age, long earlier, long behind, bool yields)
    {
        var now = Founded + (age * Minute);
        var entry = Member(MetaUnderTest.Node(2), now: now);
        var other = new History(ClusterAges.NewId(Guid.Empty, Founded - ((earlier + behind) * Minute)).Value);

        var report = new HistoryReport(other) { TimeOfDay = now - (behind * Minute), HasMajority = true };
        entry.Histories.Meet(new Meeting(report) { IsWhereOwnClusterIsExpected = true });

        Assert.Equal(yields, entry.Histories.IsStopped);
        Assert.Contains(other.Name(), entry.Histories.Finding!.Text, StringComparison.Ordinal);
    }

    [Fact]
    public void A_cluster_that_an_earlier_release_founded_never_yields()
    {
        var own = new HistoryReport(new History(Released.Value)) { TimeOfDay = Soon };

        Assert.False(HistoryRules.MustStop(
            own, Self, new Meeting(Call.Report) { IsWhereOwnClusterIsExpected = true, IsKnownOlder = true }));
    }

    [Fact]
    public void A_restored_cluster_does_not_yield_to_a_call()
    {
        var entry = Member(Self);
        entry.RestoreHistory(new MetaState(
            Own, default!, 1, 1, ImmutableSortedDictionary<NodeName, NodeRecord>.Empty, [],
            ImmutableSortedDictionary<GroupId, Placement>.Empty, 0, "", 1, 1)
        {
            Origin = OriginRecord.None with { Point = "point" },
        });

        entry.HandleCall(Call);

        Assert.False(entry.Histories.IsStopped);
    }

    [Fact]
    public void A_node_still_looks_for_other_clusters_every_minute_after_a_day()
    {
        var pace = new ClusterSearchSchedule();
        int LookUpsIn(TimeSpan time) =>
            Enumerable.Range(0, (int)(time / PeerSearchBackoff.Tick)).Count(_ => pace.IsDue());

        Assert.Equal(60, LookUpsIn(TimeSpan.FromMinutes(5)));
        Assert.Equal(24 * 60, LookUpsIn(TimeSpan.FromDays(1)));
        Assert.Equal(10, LookUpsIn(TimeSpan.FromMinutes(10)));
    }

    [Fact]
    public void A_node_that_has_waited_long_for_discovery_gives_its_contacts_time_to_answer()
    {
        var self = new FirstNode(Self.Name, Self.Incarnation, Self.Address);
        var gathering = new DiscoveryBootstrap(
            self, total: 1, DiscoveryBootstrapRecord.None, isMember: false, new MonotonicTime(0));

        gathering.Tick([self.Address, "member:1"], new MonotonicTime(Minute));

        Assert.StartsWith("an answer from member:1", gathering.WaitingFor, StringComparison.Ordinal);
        Assert.Equal(["member:1"], gathering.Unanswered);
    }

    private static ClusterEntry Member(NodeRecord node, ClusterId candidate = default, long now = Soon)
    {
        var record = MetaUnderTest.Bootstrap(3) with { Cluster = Own };
        var entry = new ClusterEntry(node, [.. record.Members.Select(one => one.Name)], record, candidate, "/data");
        entry.Histories.Tick(now, hasMajority: true, writtenAt: 0);
        return entry;
    }

    private static bool Yields(ClusterCall call, long now = Soon)
    {
        var entry = Member(Self, now: now);
        entry.HandleCall(call);
        return entry.Histories.IsStopped;
    }
}
