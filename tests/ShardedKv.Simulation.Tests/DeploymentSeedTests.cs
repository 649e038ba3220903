using System.Globalization;
using ShardedKv.Simulation.Commands;
using ShardedKv.Simulation.Scenarios;

namespace ShardedKv.Simulation.Tests;

/// <summary>Worlds whose operator replaces hosts as soon as their health allows it.</summary>
public sealed class DeploymentSeedTests
{
    [Fact]
    public void The_first_seeds_are_clean() => Run(1, seeds: 3);

    [Trait("Category", "Long")]
    [Fact]
    public void Fixed_seeds_are_clean() => Run(4, seeds: 12);

    [Trait("Category", "Long")]
    [Fact]
    public void Fresh_seeds_are_clean() => Run(FreshSeeds.First, seeds: 15);

    [Fact]
    public void A_dead_founder_is_drained_although_its_successor_is_dead_too() =>
        Assert.Null(SeedRun.Run(900896914259, null, WorldKind.Deployments).Violation);

    [Fact]
    public void A_lost_founder_and_its_lost_successor_count_as_one_loss() =>
        Assert.Null(SeedRun.Run(15000011, null, WorldKind.Deployments).Violation);

    [Fact]
    public void A_node_that_is_cut_off_is_no_survivor_of_a_lost_voter() =>
        Assert.Null(SeedRun.Run(15002546, null, WorldKind.Deployments).Violation);

    [Fact]
    public void The_level_rises_beside_a_replaced_node_of_the_old_release() =>
        Assert.Null(SeedRun.Run(900896914011, null, WorldKind.Deployments).Violation);

    [Trait("Category", "Long")]
    [Theory, InlineData(27012652), InlineData(27013097)]
    public void A_restarted_leader_of_the_meta_group_brings_no_dropped_replica_back(ulong seed) =>
        Assert.Null(SeedRun.Run(seed, null, WorldKind.Deployments).Violation);

    [Theory, InlineData(811809537182), InlineData(811809537271)]
    public void A_drain_does_not_wait_for_a_new_replica_whose_node_has_died(ulong seed) =>
        Assert.Null(SeedRun.Run(seed, null, WorldKind.Deployments).Violation);

    [Trait("Category", "Long")]
    [Fact]
    public void A_cluster_is_not_healthy_while_a_third_replica_has_no_vote_yet() =>
        Assert.Null(SeedRun.Run(636, null, WorldKind.Deployments).Violation);

    [Trait("Category", "Long")]
    [Fact]
    public void A_removed_replica_with_a_higher_term_does_not_hide_its_groups_leader() =>
        Assert.Null(SeedRun.Run(7310149, null, WorldKind.Deployments).Violation);

    private static void Run(ulong first, long seeds)
    {
        using var text = new StringWriter(CultureInfo.InvariantCulture);
        var options = Options.Parse(["--deployments", "--seed", $"{first}", "--seeds", $"{seeds}"]);

        var totals = new Campaign(options, text).Run();

        Assert.True(totals.Failed == 0, text.ToString());
        Assert.True(totals.Answered > seeds * 20, $"too few requests are answered: {text}");
        Assert.True(totals.Wipes > seeds && totals.Replaced > seeds * 3, $"too few hosts are replaced: {text}");
    }
}
