using ShardedKv.Core.Configurations;
using ShardedKv.Engine.Nodes;
using ShardedKv.Engine.Tests.Members;

namespace ShardedKv.Engine.Tests.Nodes;

/// <summary>Whom a node speaks with, and for how long.</summary>
public sealed class PeerRulesTests
{
    private static readonly NodeName Known = new("n1");
    private static readonly NodeName Stranger = new("stranger");
    private static readonly ClusterId Ours = new(new Guid(1, 0, 0, new byte[8]));
    private static readonly ClusterId Theirs = new(new Guid(2, 0, 0, new byte[8]));

    private readonly Fleet _fleet = new(nodes: 3, groups: 1);

    [Fact]
    public void A_node_that_the_cluster_does_not_know_keeps_its_link_while_it_speaks()
    {
        Assert.Empty(PeerRules.LinksToClose(_fleet.State, [Known, Stranger], silent: [], isDrained: false));
        Assert.Equal([Stranger],
            PeerRules.LinksToClose(_fleet.State, [Known, Stranger], silent: [Known, Stranger], isDrained: false));
    }

    [Fact]
    public void A_drained_node_speaks_with_the_clusters_nodes_only() =>
        Assert.Equal([Stranger], PeerRules.LinksToClose(_fleet.State, [Known, Stranger], silent: [], isDrained: true));

    [Fact]
    public void A_node_of_another_cluster_is_passed_over()
    {
        Assert.True(PeerRules.MayLinkTo(Ours, isClient: false, Ours));
        Assert.True(PeerRules.MayLinkTo(Ours, isClient: false, theirs: null));
        Assert.False(PeerRules.MayLinkTo(Ours, isClient: false, Theirs));
        Assert.False(PeerRules.MayLinkTo(own: null, isClient: false, Theirs));
        Assert.True(PeerRules.MayLinkTo(own: null, isClient: true, Theirs));
    }

    [Fact]
    public void Namesakes_and_one_too_many_are_not_let_in()
    {
        Assert.Null(PeerRules.Refusal(Known, Stranger, PeerRules.PeersMax - 1));
        Assert.NotNull(PeerRules.Refusal(Known, Stranger, PeerRules.PeersMax));
        Assert.NotNull(PeerRules.Refusal(Known, Known, 0));
    }
}
