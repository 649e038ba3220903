using ShardedKv.Core.Bootstrap;
using ShardedKv.Core.Configurations;
using ShardedKv.Engine.Tests.Meta;

namespace ShardedKv.Engine.Tests.Bootstrap;

/// <summary>Calls of other clusters that must not disturb a node. The simulator has those that must.</summary>
public sealed class SecondClusterTests
{
    private static readonly NodeRecord Self = MetaUnderTest.Node(1);
    private static readonly ClusterId Own = ClusterAges.NewId(Guid.AllBitsSet, founded: 2_000);

    private static readonly ClusterCall Call =
        new(new NodeName("n7"), ClusterAges.NewId(Guid.Empty, founded: 1_000), Self.Name)
        {
            CalleeAddress = Self.Address,
            Leads = true,
        };

    [Fact]
    public void An_empty_node_joins_only_a_cluster_that_calls_it_by_name_or_is_too_old_to_say_whom_it_calls()
    {
        var entry = new ClusterEntry(Self, [Self.Name], kept: null, Own, "/data", listens: true);

        Assert.False(entry.Called(Call with { Callee = new NodeName("n9") }));
        Assert.True(entry.IsListening);
        Assert.True(entry.Called(Call with { Callee = null }));
        Assert.False(entry.Called(Call with { Cluster = Own }));
        entry.StopListening();

        Assert.True(entry.TryNextEffect(out var effect));
        Assert.Equal(new ClusterIsThere(Call.From, Call.Cluster), effect);
        Assert.False(entry.TryNextEffect(out _));
    }

    [Fact]
    public void A_cluster_of_three_yields_only_to_an_older_working_one_that_had_a_member_in_its_founders_place()
    {
        Assert.True(Yields(Call));
        Assert.True(Yields(Call with { Cluster = new ClusterId(new Guid("cccccccc-0000-4000-8000-ffffffffffff")) }));
        Assert.False(Yields(Call with { Cluster = ClusterAges.NewId(Guid.Empty, founded: 3_000) }));
        Assert.False(Yields(Call with { Leads = false }));
        Assert.False(Yields(Call with { CalleeAddress = "elsewhere:1" }));
        Assert.False(Yields(Call with { Callee = null }));
        Assert.False(Yields(Call with { Callee = new NodeName("n9") }));
    }

    private static bool Yields(ClusterCall call)
    {
        var record = MetaUnderTest.Bootstrap(3) with { Cluster = Own };
        var entry = new ClusterEntry(Self, [.. record.Members.Select(member => member.Name)], record, default, "/data");
        entry.Called(call);
        return entry.YieldedTo == call.Cluster;
    }
}
