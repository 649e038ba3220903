using ShardedKv.Core.Configurations;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Controller;
using ShardedKv.Engine.Deployments;
using ShardedKv.Engine.Meta;
using ShardedKv.Engine.Tests.Members;
using ShardedKv.Engine.Tests.Meta;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Tests.Deployments;

/// <summary>How a node with the read-only setting joins, becomes ready and stops.</summary>
public sealed class ReadOnlyReadinessGateTests
{
    private const string CatchingUp = "this read-only node's copies of g0, g1 to catch up";

    private readonly List<ClusterEffect> effects = [];
    private readonly HashSet<NodeName> stopping = [];
    private Fleet fleet = new(nodes: 3, groups: 1);
    private NodeRecord self = MetaUnderTest.Node(4) with { IsReadOnly = true };
    private NodeName[] there = [new("n1"), new("n2"), new("n3")];
    private bool isBehind = true;
    private long now;

    [Fact]
    public void A_new_node_is_ready_once_its_copies_have_caught_up_and_succeeds_no_absent_voter()
    {
        var node = Start(new HostTraits { IsNew = true });
        there = [new("n1")];
        Pass(node, seconds: 60);
        Assert.Equal(CatchingUp, node.WaitingFor);

        isBehind = false;
        Pass(node);

        Assert.Null(node.WaitingFor);
        Assert.Single(effects.OfType<ClusterEffect.Arrived>());
        Assert.Empty(fleet.State.Operations);
    }

    [Theory, InlineData(false), InlineData(true)]
    public void A_restarted_node_waits_for_its_copies_unless_it_is_cut_off(bool isCutOff)
    {
        fleet.Apply(new RegisterNode(fleet.Meta.NewRequest(), self));
        var node = Start(new HostTraits { IsRestarted = true });
        there = isCutOff ? [] : there;
        Pass(node, seconds: 3);
        Assert.Equal(CatchingUp, node.WaitingFor);

        Pass(node);

        Assert.Equal(isCutOff ? null : CatchingUp, node.WaitingFor);
        Assert.False(node.MayHaveBeenReplaced);
        Assert.Contains(effects, effect => effect is ClusterEffect.Save);
    }

    [Fact]
    public void A_temporary_node_that_restarts_waits_for_the_cluster_because_a_recovery_may_have_made_it_a_voter()
    {
        fleet.Apply(new RegisterNode(fleet.Meta.NewRequest(), self));
        var node = Start(new HostTraits { IsRestarted = true, IsTemporary = true });
        there = [];

        Pass(node, seconds: 4);

        Assert.True(node.MayHaveBeenReplaced);
    }

    [Fact]
    public void It_proposes_nothing_before_it_knows_that_the_cluster_has_its_feature_level()
    {
        fleet = new Fleet(nodes: 3, groups: 1, level: FeatureLevels.ReadOnlyNodes - 1);
        var node = Start(new HostTraits { IsNew = true });

        node.SetView(new ClusterView(default, there, there, [], null, null));
        node.Tick();
        Pass(node, seconds: 3);

        Assert.DoesNotContain(effects, effect => effect is ClusterEffect.Tell { Kind: ClusterMessageKind.Propose });
    }

    [Fact]
    public void A_voter_with_the_setting_stays_a_voter_is_not_ready_and_says_why_once()
    {
        self = MetaUnderTest.Node(3) with { IsReadOnly = true };
        var node = Start(new HostTraits { IsRestarted = true });

        Pass(node, seconds: 3);

        Assert.Matches("operator: n3 .*read-only.*drain", node.WaitingFor);
        Assert.Single(effects.OfType<ClusterEffect.Warn>());
        Assert.False(fleet.State.IsReadOnly(self.Name));
    }

    [Theory, InlineData(false), InlineData(true)]
    public void It_stops_at_once_and_drains_itself_if_its_host_is_temporary(bool isTemporary)
    {
        var node = Start(new HostTraits { IsNew = true, IsTemporary = isTemporary });
        Pass(node);

        stopping.Add(self.Name);
        Pass(node, seconds: 2);

        Assert.Equal(new ShutdownDecision(MustWait: false), node.Departure);
        Assert.Equal(isTemporary, fleet.State.Draining().Contains(self.Name));
    }

    private ClusterNode<object> Start(HostTraits host) =>
        new(self, fleet.Settings(), fleet.Meta.NewRequest, 0, host);

    /// <summary>Lets time pass a second at a time. The meta group applies what the node proposes.</summary>
    private void Pass(ClusterNode<object> node, int seconds = 1)
    {
        for (var second = 0; second < seconds; second++)
        {
            node.SetView(new ClusterView(new MonotonicTime(now += 1_000), there, there, [], null, null)
            {
                Stopping = stopping,
            });
            node.ApplyState(fleet.State);
            node.Tick();
            node.Reconcile(OwnReport);
            while (node.TryNextEffect(out var effect))
            {
                effects.Add(effect);
                if (effect is ClusterEffect.Tell { Kind: ClusterMessageKind.Propose } proposal)
                {
                    fleet.Meta.Apply(MetaCommandCodec.Decode(proposal.Body[1..]));
                }
            }
        }
    }

    private NodeFacts OwnReport() => new(self.Name)
    {
        Replicas =
        [
            .. from placement in fleet.State.Placements.Values
               from copy in placement.ReadOnly
               select new ReplicaFacts(placement.Group, copy.Replica, new Term(1), false) { IsBehind = isBehind },
        ],
    };
}
