using ShardedKv.Engine.Routing;

namespace ShardedKv.Engine.Tests.Routing;

/// <summary>Who is refused once others have given up its actor system, and what it is told.</summary>
public sealed class ApplicationFenceTests
{
    private static readonly ApplicationFence Clustered = new("shop", ClosesWhenQuarantined: true);
    private static readonly ApplicationFence Alone = new("shop", ClosesWhenQuarantined: false);

    [Fact]
    public void Nothing_is_refused_and_nothing_is_wrong_before_somebody_gives_the_actor_system_up()
    {
        Assert.Null(Clustered.RefusalReason);
        Assert.Null(Clustered.FaultReason);
    }

    [Fact]
    public void Quarantined_by_its_cluster_a_node_refuses_with_reason_and_remedy()
    {
        var fence = Clustered.QuarantinedAt("shop", "10.0.0.2:9101").QuarantinedAt("shop", "10.0.0.3:9101");

        Assert.Matches("quarantined.* 10.0.0.2:9101, 10.0.0.3:9101,.*restart", fence.RefusalReason);
        Assert.Equal(fence.RefusalReason, fence.FaultReason);
    }

    /// <summary>After a short cut each side has quarantined the other: if both refused, nobody would be served until people come.</summary>
    [Fact]
    public void Quarantined_without_a_cluster_that_replaces_actors_it_refuses_nothing_and_says_what_is_wrong()
    {
        var fence = Alone.QuarantinedAt("shop", "10.0.0.2:9101");

        Assert.Null(fence.RefusalReason);
        Assert.Matches("quarantined.* 10.0.0.2:9101,.*Akka.Remote.*restart", fence.FaultReason);
    }

    [Theory]
    [InlineData(true), InlineData(false)]
    public void A_node_that_was_downed_refuses_whatever_its_settings_say_of_quarantines(bool closesWhenQuarantined)
    {
        var fence = new ApplicationFence("shop", closesWhenQuarantined).QuarantinedAt("shop", "10.0.0.2:9101").Downed();

        Assert.Matches("downed.*restart", fence.RefusalReason);
    }

    /// <summary>A client that watches an actor of the cluster quarantines its node when the line is gone for a while.</summary>
    [Fact]
    public void An_actor_system_of_another_name_is_no_member_and_closes_nothing() => Assert.Same(Clustered, Clustered.QuarantinedAt("browser", "10.0.0.9:9101"));

    [Fact]
    public void What_is_said_again_is_no_news_and_no_more_are_named_than_a_line_can_take()
    {
        var full = Enumerable.Range(1, ApplicationFence.QuarantinersNamedMax)
            .Aggregate(Clustered, (fence, host) => fence.QuarantinedAt("shop", $"10.0.0.{host}:9101"));

        Assert.Same(full, full.QuarantinedAt("shop", "10.0.0.1:9101"));
        Assert.Same(full, full.QuarantinedAt("shop", "10.0.0.200:9101"));
    }
}
