using ShardedKv.Engine.Controller;

namespace ShardedKv.Engine.Tests.Controller;

public sealed class MetaFollowerTests
{
    /// <summary>The simulator cannot see this, because the rarer check of all nodes also brings the state, only later.
    /// </summary>
    [Fact]
    public void A_node_outside_the_meta_group_asks_for_a_newer_state_on_every_tick()
    {
        var known = AskedNode.StateWith(groups: 1);
        var node = new AskedNode(known);

        node.Tick();
        node.Tick();

        List<ClusterEffect.Tell> told = [];
        while (!node.IsSilent)
        {
            told.Add(node.Told());
        }

        told.RemoveAll(tell => tell.Kind != ClusterMessageKind.AskState);
        Assert.Equal(["n1", "n2"], told.Select(tell => $"{tell.To}"));
        Assert.All(told, tell => Assert.Equal(MetaFollower.Question(known).ToArray(), tell.Body.ToArray()));
    }
}
