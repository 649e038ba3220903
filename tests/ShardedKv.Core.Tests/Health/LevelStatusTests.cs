using ShardedKv.Actors.Status;
using ShardedKv.Core.Health;

namespace ShardedKv.Core.Tests.Health;

/// <summary>A cluster at level 54, whose node n1 supports level 55.</summary>
public sealed class LevelStatusTests
{
    private static readonly NodeRow Upgraded = new("n2", null, null, true, false) { SupportedLevel = 55 };

    [Fact]
    public void A_waiting_level_is_shown_with_the_longest_wait_and_the_command_that_ends_it() =>
        Assert.Matches("level 55 .*2h0m.*level 54.*skv raise-level",
            $"{Assert.Single(LevelStatus.Findings(With(Upgraded with { LevelWaitMs = 7_200_000 })))}");

    [Fact]
    public void A_held_level_names_the_node_that_holds_it() => Assert.Matches("level 55 .*raise-level-after.* n2",
        Assert.Single(LevelStatus.Findings(With(Upgraded with { HoldsLevel = true }))).Text);

    [Fact]
    public void A_level_that_waits_for_an_absent_node_does_not_offer_the_command() =>
        Assert.Matches("level 55 waits for n2",
            $"{Assert.Single(LevelStatus.Findings(With(Upgraded with { Reachable = false, SupportedLevel = null })))}");

    [Fact]
    public void No_level_waits_while_a_node_is_old() =>
        Assert.Empty(LevelStatus.Findings(With(Upgraded with { SupportedLevel = 54 })));

    [Fact]
    public void A_node_that_was_rolled_back_too_late_is_not_ready_and_has_to_be_upgraded()
    {
        var health =
            HealthEvaluator.Of(With(Upgraded with { SupportedLevel = 54, Version = "1" }) with { FeatureLevel = 55 });

        Assert.EndsWith("1 of 2 nodes are ready", health.Summary, StringComparison.Ordinal);
        Assert.Contains(health.Findings, one => one.Code == "node-not-ready" && one.Text.Contains("level 55"));
        Assert.Contains(health.Findings, one => one.Code == "versions-mixed" && one.Remedy.StartsWith("Upgrade the"));
    }

    [Fact]
    public void A_cluster_that_restores_at_its_start_serves_nothing_and_promises_no_rollback()
    {
        var health = HealthEvaluator.Of(With(Upgraded) with
        {
            IsRestoring = true,
            Groups = [new GroupRow(1, "n1", 1, 1, 1, [])],
            Shards = [new ShardRow(0, "00000000", "100000000", 1, "Serving")],
        });

        Assert.Equal(("unavailable", "restore-unfinished"), (health.Verdict, Assert.Single(health.Findings).Code));
        Assert.StartsWith("0 of 1 shards", health.Summary, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(55, false, null), InlineData(null, true, null)]
    [InlineData(54, false, "the version on n2 does not support feature level 55")]
    [InlineData(56, false, "the node that was asked runs an older version than n2")]
    [InlineData(null, false, "there is no answer from n2")]
    public void The_level_can_be_raised_only_if_every_voting_node_is_known_to_support_it(
        int? supported, bool isReadOnly, string? obstacle)
    {
        var other = Upgraded with { SupportedLevel = supported, Reachable = supported is not null, IsReadOnly = isReadOnly };

        Assert.Equal(obstacle, LevelStatus.Obstacle(With(other), 55)?.Split(';', ',')[0]);
    }

    private static ClusterStatus With(NodeRow other) => ClusterStatus.Unknown with
    {
        FeatureLevel = 54,
        Nodes = [Upgraded with { Name = "n1", Self = true, LevelWaitMs = 1_000 }, other],
    };
}
