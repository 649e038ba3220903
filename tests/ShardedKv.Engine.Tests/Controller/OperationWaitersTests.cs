using ShardedKv.Actors.Controller;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Meta;
using ShardedKv.Engine.Controller;
using ShardedKv.Engine.Meta;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Tests.Controller;

public sealed class OperationWaitersTests
{
    private static readonly TimeSpan Wait = TimeSpan.FromSeconds(5);
    private static readonly Move ToSecond = new(new ShardId(0), new GroupId(2));

    /// <summary>A node that had just come back refused for good what names a group that was formed meanwhile.</summary>
    [Trait("Scenario", "Controller.FreshQuery")]
    [Fact]
    public void What_only_an_old_copy_forbids_is_taken_to_g0()
    {
        var node = new AskedNode(AskedNode.StateWith(groups: 1));
        node.Ask(ToSecond, Wait);
        var question = node.Told();

        node.Confirm(question, AskedNode.StateWith(groups: 2));
        var proposal = node.Told();

        Assert.Equal((ClusterMessageKind.AskConfirmation, ClusterMessageKind.Propose), (question.Kind, proposal.Kind));
        Assert.Equal(ToSecond, Assert.IsType<SubmitOperation>(MetaCommandCodec.Decode(proposal.Body[1..])).Body);
    }

    [Fact]
    public void What_g0_forbids_is_refused_once_it_has_confirmed_that_nothing_has_changed()
    {
        var node = new AskedNode(AskedNode.StateWith(groups: 1));
        node.Ask(ToSecond, Wait);

        node.Confirm(node.Told(), null);

        Assert.Equal(new OperationAnswer.Refused("there is no group g2"), node.Answer());
    }

    /// <summary>A script that is run twice does not fail.</summary>
    [Fact]
    public void A_drain_of_drained_nodes_is_done_and_one_of_unknown_nodes_is_refused()
    {
        var state = AskedNode.StateWith(groups: 1) with { Drained = [new DrainedNode(new NodeName("n4"), new DirectoryId(Guid.Empty))] };
        var node = new AskedNode(state);

        node.Ask(new Drain([new NodeName("n4")]), Wait);
        node.Confirm(node.Told(), null);
        var repeated = node.Answer();
        node.Ask(new Drain([new NodeName("n5")]), Wait);
        node.Confirm(node.Told(), null);

        Assert.Equal(new OperationAnswer.Done(new ConfigNumber(1)), repeated);
        Assert.Equal(new OperationAnswer.Refused("n5 is not a node of this cluster"), node.Answer());
    }

    /// <summary>A service that starts with its application asks while the cluster begins. g0 refused it then, and went on to refuse it under its id.</summary>
    [Fact]
    public void What_is_asked_before_the_first_configuration_is_taken_to_g0_once_there_is_one()
    {
        var state = AskedNode.StateWith(groups: 2);
        var node = new AskedNode(state with { Version = 1, Configurations = [] });
        node.Ask(ToSecond, Wait);
        node.Pass(Wait / 2);
        var before = node.IsSilent;

        node.Update(state);
        node.Pass(TimeSpan.Zero);

        Assert.True(before);
        Assert.Equal(ClusterMessageKind.Propose, node.Told().Kind);
    }

    [Fact]
    public void Whoever_waits_in_vain_for_the_first_configuration_hears_of_it()
    {
        var node = new AskedNode(AskedNode.StateWith(groups: 2) with { Configurations = [] });
        node.Ask(ToSecond, Wait);

        node.Pass(Wait);

        Assert.Equal(new OperationAnswer.Unknown(
            "the node has not received the cluster's configuration yet"), node.Answer());
    }

    [Fact]
    public void Without_a_leader_of_g0_nothing_is_refused_by_what_the_node_remembers()
    {
        var node = new AskedNode(AskedNode.StateWith(groups: 1));
        node.Ask(ToSecond, Wait);

        node.Pass(Wait);

        Assert.Equal(
            new OperationAnswer.Unknown(
                "the node's copy of the cluster's state says that there is no group g2, "
                + "but no leader of the meta group (g0) confirmed this in time"),
            node.Answer());
    }
}
