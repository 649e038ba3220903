using ShardedKv.Actors.Status;
using ShardedKv.Engine.Nodes;
using ShardedKv.Engine.Routing;

namespace ShardedKv.Engine.Tests.Nodes;

/// <summary>What a node says of itself once another actor system has quarantined its own.</summary>
public sealed class HealthRulesTests
{
    private static readonly NodeHealth Serving = new NodeHealth.Serving();
    private static readonly NodeHealth Leaderless = new NodeHealth.NotServing("this node knows no leader for g1");

    [Fact]
    public void A_node_that_refuses_its_application_does_not_serve_however_well_its_groups_are()
    {
        var fence = new ApplicationFence("shop", ClosesWhenQuarantined: true).QuarantinedAt("shop", "10.0.0.2:9101");

        Assert.Equal(new NodeHealth.NotServing(fence.RefusalReason!), Serving.WithFence(fence));
        Assert.Equal(new NodeHealth.NotServing(fence.RefusalReason!), Leaderless.WithFence(fence));
    }

    [Fact]
    public void A_quarantine_that_refuses_nothing_is_named_beside_what_is_missing()
    {
        var fence = new ApplicationFence("shop", ClosesWhenQuarantined: false).QuarantinedAt("shop", "10.0.0.2:9101");

        Assert.Equal(Serving, Serving.WithFence(fence));
        Assert.Equal(new NodeHealth.NotServing(
            $"this node knows no leader for g1; {fence.FaultReason}"), Leaderless.WithFence(fence));
    }
}
