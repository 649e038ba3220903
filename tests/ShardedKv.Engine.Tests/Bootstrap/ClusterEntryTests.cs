using ShardedKv.Core.Configurations;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Bootstrap;
using ShardedKv.Engine.Meta;
using ShardedKv.Engine.Tests.Meta;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Tests.Bootstrap;

/// <summary>What a node takes itself for, from its first start until the cluster lets it go.</summary>
public sealed class ClusterEntryTests
{
    private const string Directory = "/data/n1";

    private static readonly ClusterId Candidate = new(new Guid("cccccccc-0000-0000-0000-000000000001"));
    private static readonly BootstrapRecord Founded = MetaUnderTest.Bootstrap(3);
    private static readonly NodeRecord Newcomer = MetaUnderTest.Node(7);

    [Fact]
    public void A_first_node_enters_the_cluster_that_it_makes_once_that_is_durable()
    {
        var entry = Entry(MetaUnderTest.Node(1), kept: null, nodes: 1);
        Assert.Equal("the other bootstrap nodes", entry.WaitingFor);

        var record = Assert.IsType<PersistBootstrap>(Assert.Single(Drain(entry))).Record;
        Assert.Equal("the other bootstrap nodes", entry.WaitingFor);
        entry.Persisted(record);

        Assert.Equal([new Bootstrapped(record)], Drain(entry));
        Assert.Equal((Candidate, "the meta group's first configuration"), (record.Cluster, entry.WaitingFor));
    }

    [Theory, InlineData(1), InlineData(7)]
    public void A_node_that_was_in_a_cluster_is_in_it_at_once_after_a_start(int node) =>
        Assert.Equal([new Bootstrapped(Founded)], Drain(Entry(MetaUnderTest.Node(node), Founded)));

    [Fact]
    public void A_node_that_is_not_of_the_first_enters_once_g0_knows_it_and_its_record_is_durable()
    {
        var entry = Entry(Newcomer, kept: null);
        Assert.Equal("the cluster of n1, n2, n3 to admit this node", entry.WaitingFor);

        Assert.True(entry.CheckState(State()));
        Assert.Empty(Drain(entry));
        Assert.True(entry.CheckState(With(Newcomer)));
        var record = Assert.IsType<PersistBootstrap>(Assert.Single(Drain(entry))).Record;
        entry.Persisted(record);

        Assert.Equal([new Bootstrapped(record)], Drain(entry));
        Assert.True(entry.CheckState(With(Newcomer)));
        Assert.Empty(Drain(entry));
    }

    [Fact]
    public void A_first_node_with_an_empty_directory_waits_for_the_cluster_that_is_there_and_joins_it_as_a_new_node()
    {
        var lost = MetaUnderTest.Node(1, incarnation: 1);
        var entry = Entry(lost, kept: null);

        entry.PeerSeen(new NodeHello(MetaUnderTest.Node(2), MetaUnderTest.Cluster));
        entry.PeerSeen(new NodeHello(MetaUnderTest.Node(3), MetaUnderTest.Cluster));
        Assert.Equal([new ClusterIsThere(new("n2"), MetaUnderTest.Cluster)], Drain(entry));
        Assert.Matches($"{MetaUnderTest.Cluster} .*new node.*empty", entry.WaitingFor);
        Assert.True(entry.CheckState(State()));
        Assert.EndsWith("the meta group needs a leader for that", entry.WaitingFor, StringComparison.Ordinal);
        Assert.True(entry.CheckState(With(lost)));

        var record = Assert.IsType<PersistBootstrap>(Assert.Single(Drain(entry))).Record;
        Assert.Equal(MetaUnderTest.Node(1).Incarnation, record.Find(lost.Name)!.Incarnation);
        Assert.Equal([new Bootstrapped(record)], Drain(Entry(lost, record)));
    }

    /// <summary>Node 2 is named in the settings and has lost its data directory; node 7 is not named.</summary>
    [Theory, InlineData(2), InlineData(7)]
    public void A_new_node_that_is_given_a_replica_of_g0_before_it_hears_of_the_cluster_joins_as_no_founder(int number)
    {
        var self = MetaUnderTest.Node(number, incarnation: 1);
        var entry = Entry(self, kept: null);
        var state = With(self);
        var first = state.Placements[MetaState.MetaGroup];
        var placed = first.Next(first.Replicas.Add(new(new ReplicaId(9), self.Name, self.Incarnation)));

        Assert.True(entry.CheckState(state with { Placements = state.Placements.SetItem(placed.Group, placed) }));

        var record = Assert.IsType<PersistBootstrap>(Assert.Single(Drain(entry))).Record;
        Assert.Equal([1, 2, 3], record.Members.Select(member => member.Replica.Value));
        Assert.Equal([new Bootstrapped(record)], Drain(Entry(self, record)));
    }

    /// <summary>Its replica of g0 may tell it the first state before the record comes.</summary>
    [Fact]
    public void A_first_node_whose_record_is_late_goes_on_waiting_for_it()
    {
        var entry = Entry(MetaUnderTest.Node(2), kept: null);

        Assert.True(entry.CheckState(State()));
        entry.BootstrapReceived(new("n1"), Founded);

        Assert.Equal([new PersistBootstrap(Founded)], Drain(entry));
    }

    [Fact]
    public void A_settings_fault_is_what_a_fresh_node_waits_for_and_only_a_word_to_one_that_is_in()
    {
        var other = new BootstrapRecord(Candidate, Founded.Members);
        var fresh = Entry(MetaUnderTest.Node(2), kept: null);
        var member = Entry(MetaUnderTest.Node(2), Founded);
        Drain(member);

        fresh.BootstrapReceived(new("n3"), other);
        member.BootstrapReceived(new("n3"), other);

        var reason = "n3 sent a bootstrap record, but only the first bootstrap node, n1, creates the cluster";
        Assert.Equal([new RefuseBootstrap(reason)], Drain(fresh));
        Assert.Equal($"an operator: {reason}", fresh.WaitingFor);
        Assert.Equal([new DistrustPeer(
            $"n3 sent a different bootstrap record, for cluster {Candidate}; "
            + $"this node belongs to cluster {Founded.Cluster}")], Drain(member));
        Assert.Equal("the meta group's first configuration", member.WaitingFor);
    }

    [Fact]
    public void A_node_follows_no_state_of_another_cluster_and_says_so_once()
    {
        var entry = Entry(Newcomer, Founded);
        Drain(entry);
        var foreign = With(Newcomer) with { Cluster = Candidate };

        Assert.False(entry.CheckState(foreign));
        Assert.False(entry.CheckState(foreign));

        Assert.Equal([new RefuseBootstrap(
            $"a peer sent the state of cluster {Candidate}, "
            + $"but this node belongs to cluster {Founded.Cluster}")], Drain(entry));
    }

    [Fact]
    public void Only_a_newer_state_of_g0_is_followed()
    {
        var entry = Entry(MetaUnderTest.Node(1), Founded);
        var first = State();
        var second = first with { Version = first.Version + 1 };

        Assert.True(entry.CheckState(first));
        Assert.Null(entry.Meta);
        Assert.True(entry.Apply(second));

        Assert.Equal((false, false, false), (entry.CheckState(second), entry.Apply(second), entry.Apply(first)));
        Assert.Same(second, entry.Meta);
    }

    [Fact]
    public void Another_process_with_a_copy_of_the_directory_ends_this_nodes_part_for_good()
    {
        var entry = Entry(MetaUnderTest.Node(1), Founded);
        Drain(entry);

        entry.NameTaken(new("n2"), new NameClaim(MetaUnderTest.Node(1).Incarnation, "there:1"));
        entry.NameTaken(new("n3"), new NameClaim(MetaUnderTest.Node(1).Incarnation, "there:1"));

        Assert.Equal([new NodeIsCopied(entry.CopiedReason!)], Drain(entry));
        Assert.Matches("n2 .* n1, at there:1 .*copy.* /data/n1", entry.CopiedReason);
        Assert.Equal((entry.CopiedReason, entry.CopiedReason), (entry.ExitReason, entry.Refusal(isAlone: false)));
        Assert.False(entry.Apply(State()));
    }

    [Fact]
    public void Another_node_of_the_same_name_is_in_the_way_and_this_one_goes_on()
    {
        var entry = Entry(MetaUnderTest.Node(1), Founded);
        Drain(entry);

        entry.NameTaken(new("n2"), new NameClaim(Newcomer.Incarnation, "there:1"));
        entry.NameTaken(new("n2"), new NameClaim(Newcomer.Incarnation, "there:1"));

        Assert.Equal([new RefuseBootstrap(
            "n2 is connected to another process that runs as n1, at there:1: stop that process, "
            + "or give this node a different name")], Drain(entry));
        Assert.Null(entry.ExitReason);
        Assert.True(entry.Apply(State()));
    }

    [Fact]
    public void A_program_that_knows_less_than_the_cluster_takes_no_part_and_keeps_the_state_that_it_can_read()
    {
        var entry = Entry(MetaUnderTest.Node(1), Founded);
        Drain(entry);
        var above = State() with { FeatureLevel = FeatureLevels.Known + 1 };

        Assert.False(entry.CheckState(above));
        Assert.False(entry.CheckState(above));

        Assert.Equal([new ProgramIsOutdated(entry.OutdatedReason!)], Drain(entry));
        Assert.Equal((entry.OutdatedReason, entry.OutdatedReason), (entry.ExitReason, entry.Refusal(isAlone: false)));
    }

    [Theory, InlineData(1), InlineData(7)]
    public void A_drained_node_follows_on_and_refuses_only_what_nobody_else_can_answer(int number)
    {
        var self = MetaUnderTest.Node(number);
        var entry = Entry(self, Founded);
        Drain(entry);
        var drained = State() with { Drained = [new DrainedNode(self.Name, self.Incarnation)] };

        Assert.True(entry.CheckState(drained));
        Assert.True(entry.CheckState(drained));

        var reason = $"n{number} was drained and holds nothing; stop it; it can join again with an empty data directory";
        Assert.Equal([new NodeIsDrained(reason)], Drain(entry));
        Assert.Equal(
            (reason, null, reason), (entry.ExitReason, entry.Refusal(isAlone: false), entry.Refusal(isAlone: true)));
    }

    [Fact]
    public void A_read_only_node_founds_no_cluster_although_it_is_the_only_first_node()
    {
        var entry = Entry(MetaUnderTest.Node(1) with { IsReadOnly = true }, kept: null, nodes: 1);

        Assert.Empty(Drain(entry));
    }

    [Fact]
    public void A_first_node_refuses_to_found_a_cluster_with_a_read_only_node()
    {
        var entry = Entry(MetaUnderTest.Node(1), kept: null, nodes: 2);

        entry.PeerSeen(new NodeHello(MetaUnderTest.Node(2) with { IsReadOnly = true }, null));

        var reason = "n2 is a read-only node, which cannot found a cluster; "
            + "remove it from sharded-kv.bootstrap.nodes on all nodes";
        Assert.Equal([new RefuseBootstrap(reason)], Drain(entry));
    }

    [Fact]
    public void A_read_only_node_says_why_it_waits_until_the_cluster_has_its_feature_level()
    {
        var entry = Entry(Newcomer with { IsReadOnly = true }, kept: null);

        Assert.False(entry.CheckState(State() with { FeatureLevel = FeatureLevels.ReadOnlyNodes - 1 }));

        var reason = "the cluster is at feature level 47, and read-only nodes need level 48: "
            + FeatureLevels.Remedy;
        Assert.Equal([new RefuseBootstrap(reason)], Drain(entry));
        Assert.True(entry.CheckState(State()));
    }

    [Fact]
    public void A_voter_that_is_restarted_as_a_read_only_node_still_follows_the_cluster()
    {
        var joined = Founded with { Members = Founded.Members.RemoveAt(2) };
        var entry = Entry(MetaUnderTest.Node(3) with { IsReadOnly = true }, joined, nodes: 2);

        Assert.True(entry.CheckState(State()));
    }

    private static ClusterEntry Entry(NodeRecord self, BootstrapRecord? kept, int nodes = 3) =>
        new(self, [.. MetaUnderTest.Bootstrap(nodes).Members.Select(member => member.Name)], kept, Candidate, Directory);

    private static List<BootstrapEffect> Drain(ClusterEntry entry)
    {
        var effects = new List<BootstrapEffect>();
        while (entry.TryNextEffect(out var effect))
        {
            effects.Add(effect);
        }

        return effects;
    }

    private static MetaState State() => MetaUnderTest.Initialized().State;

    private static MetaState With(NodeRecord node) => State() is var state ? state with { Nodes = state.Nodes.SetItem(node.Name, node) } : null!;
}
