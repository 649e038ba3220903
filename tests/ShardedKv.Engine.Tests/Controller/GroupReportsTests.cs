using System.Collections.Immutable;
using ShardedKv.Core.Configurations;
using ShardedKv.Engine.Controller;
using ShardedKv.Raft;
using ShardedKv.Raft.Memberships;

namespace ShardedKv.Engine.Tests.Controller;

/// <summary>Whose word of a group's members is taken: by it a replica is removed for good.</summary>
public sealed class GroupReportsTests
{
    private static readonly HashSet<NodeName> There = [new("n1"), new("n2")];

    private static readonly Membership Members = Membership.Of(new(4), new(5)).WithLearners(new ReplicaId(9));

    private readonly GroupReports _reports = new();

    [Fact]
    public void A_leader_says_who_the_members_are_and_which_placement_they_follow()
    {
        _reports.Add(Report("n1", Leader(replica: 4, term: 3)));

        var fact = _reports.Members(There)[new GroupId(1)];

        Assert.Equal((new ReplicaId(4), 7), (fact.Leader, fact.PlacementVersion));
        Assert.Equal(Members, fact.Members);
    }

    /// <summary>Who leads g0 may be cut off from a node with which others go on. Its name goes to no copy meanwhile.</summary>
    [Fact]
    public void A_name_is_free_for_another_address_once_no_node_that_is_there_hears_it_elsewhere()
    {
        var moved = new NodeRecord(new NodeName("n3"), default, "h:9", "");
        _reports.Add(Report("n1"));
        Assert.True(_reports.IsNameInUseElsewhere(moved, There));

        _reports.Add(Report("n2") with { PeerAddresses = Heard(("n1", "h:1"), ("n3", "h:3")) });
        Assert.True(_reports.IsNameInUseElsewhere(moved, There));
        Assert.False(_reports.IsNameInUseElsewhere(moved with { Address = "h:3" }, There));

        _reports.Add(Report("n2") with { PeerAddresses = Heard(("n1", "h:1")) });
        Assert.False(_reports.IsNameInUseElsewhere(moved, There));
    }

    [Fact]
    public void A_change_that_is_half_way_is_no_fact_yet()
    {
        _reports.Add(Report("n1", Leader(replica: 4, term: 3) with { Members = null }));

        Assert.Empty(_reports.Members(There));
    }

    [Fact]
    public void Who_led_in_an_earlier_term_leads_no_more()
    {
        _reports.Add(Report("n1", Leader(replica: 4, term: 3)));
        _reports.Add(Report("n2", Leader(replica: 5, term: 4) with { Leads = false, Members = null }));

        Assert.Empty(_reports.Members(There));
    }

    [Fact]
    public void Whose_node_is_away_leads_no_more()
    {
        _reports.Add(Report("n3", Leader(replica: 6, term: 3)));

        Assert.Empty(_reports.Members(There));
    }

    private static NodeFacts Report(string node, params ReplicaFacts[] replicas) => new(new NodeName(node)) { Replicas = [.. replicas] };

    private static ReplicaFacts Leader(long replica, long term) =>
        new(new GroupId(1), new ReplicaId(replica), new Term(term), Leads: true) { Members = Members, PlacementVersion = 7 };

    private static ImmutableArray<KeyValuePair<NodeName, string>> Heard(params (string Node, string Address)[] nodes) =>
        [.. nodes.Select(node => KeyValuePair.Create(new NodeName(node.Node), node.Address))];
}
