using ShardedKv.Engine.Controller;

namespace ShardedKv.Engine.Tests.Controller;

public sealed class MetaConfirmationsTests
{
    private static readonly TimeSpan Wait = TimeSpan.FromSeconds(5);

    /// <summary>What was acknowledged between the two would be missing from it.</summary>
    [Fact]
    public void An_answer_to_a_question_that_was_out_before_somebody_asked_confirms_nothing_for_them()
    {
        var node = new AskedNode(AskedNode.StateWith(groups: 1));
        node.Ask(Wait);
        var first = node.Told();
        node.Ask(Wait);

        node.Confirm(first, null);
        var second = node.Told();
        node.Confirm(second, AskedNode.StateWith(groups: 2));

        Assert.Equal(11, Assert.IsType<MetaConfirmation.Confirmed>(node.Answer()).State.Version);
        Assert.Equal(12, Assert.IsType<MetaConfirmation.Confirmed>(node.Answer()).State.Version);
    }

    [Fact]
    public void A_question_that_stays_unanswered_goes_to_the_next_node_and_in_the_end_its_asker_hears_that_nobody_confirmed_it()
    {
        var node = new AskedNode(AskedNode.StateWith(groups: 1));
        node.Ask(Wait);
        var first = node.Told();

        node.Pass(TimeSpan.FromSeconds(1));
        var second = node.Told();
        node.Pass(Wait);
        node.Confirm(second, null);

        Assert.Equal((ClusterMessageKind.AskConfirmation, ClusterMessageKind.AskConfirmation), (first.Kind, second.Kind));
        Assert.NotEqual(first.To, second.To);
        Assert.IsType<MetaConfirmation.NotConfirmed>(node.Answer());
    }

    [Fact]
    public void At_the_bound_of_askers_the_next_is_sent_away()
    {
        var node = new AskedNode(AskedNode.StateWith(groups: 1));
        for (var i = 0; i <= MetaConfirmations.WaitingMax; i++)
        {
            node.Ask(Wait);
        }

        Assert.Contains(
            "the limit of",
            Assert.IsType<MetaConfirmation.NotConfirmed>(node.Answer()).Reason, StringComparison.Ordinal);
    }
}
