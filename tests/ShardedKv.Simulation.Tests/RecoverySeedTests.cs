using System.Globalization;
using ShardedKv.Simulation.Commands;
using ShardedKv.Simulation.Scenarios;

namespace ShardedKv.Simulation.Tests;

/// <summary>Worlds that lose a majority for good, and are recovered.</summary>
public sealed class RecoverySeedTests
{
    [Fact]
    public void The_first_seeds_are_clean() => Run(1, seeds: 4);

    [Trait("Category", "Long")]
    [Fact]
    public void Fixed_seeds_are_clean() => Run(6, seeds: 30);

    [Trait("Category", "Long")]
    [Fact]
    public void Fresh_seeds_are_clean() => Run(FreshSeeds.First, seeds: 30, ReadOnlyWorlds.UsualPercent);

    [Theory]
    [InlineData(5, "a replica that took over waited for a read at an index that only the lost nodes had")]
    [InlineData(113, "a change of members that was under way did not end at its target")]
    [InlineData(117, "a router kept a configuration that only the lost nodes had published")]
    [InlineData(404, "two survivors never learned where the third one was, though it knew")]
    public void A_seed_that_found_something_is_clean(int seed, string found)
    {
        var result = SeedRun.RunInThreeRounds((ulong)seed, worlds: WorldKind.Recovery);

        Assert.True(result.Violation is null, $"{result.Violation?.Message}; this seed once found that {found}");
    }

    [Theory]
    [InlineData(14, 1, true, "only a read-only node survives, and it has only a part of a moving shard")]
    [InlineData(48, 0, false, "one read-only node is absent, and the other hands a group over to the surviving voter")]
    [InlineData(19, 2, false, "only two read-only nodes survive")]
    public void A_cluster_is_recovered_from_the_copies_on_read_only_nodes(
        int seed, int promoted, bool hasIncompleteShard, string disaster)
    {
        var result = SeedRun.RunInThreeRounds((ulong)seed, worlds: WorldKind.Recovery, readOnlyPercent: 100);

        Assert.True(result.Violation is null, $"{result.Violation?.Message}; in this seed, {disaster}");
        Assert.True(result.IsRecovered);
        Assert.Equal((promoted, hasIncompleteShard), (result.Promoted, result.IncompleteShards > 0));
        Assert.NotEqual(0, result.TakeOvers);
    }

    [Fact]
    public void An_operation_that_has_just_been_proposed_is_not_refused_by_an_older_state() =>
        Assert.Null(SeedRun.RunInThreeRounds(600040, worlds: WorldKind.Recovery, readOnlyPercent: 100).Violation);

    [Fact]
    public void The_controller_goes_on_after_a_recovery_has_refused_its_own_join() =>
        Assert.Null(SeedRun.Run(900896914365, null, WorldKind.Recovery).Violation);

    [Fact]
    public void A_survivor_that_restarts_still_runs_the_replica_that_was_placed_on_it_last() =>
        Assert.Null(SeedRun.Run(312981795466, null, WorldKind.Recovery, readOnlyPercent: 0).Violation);

    [Fact]
    public void A_recovery_is_not_refused_while_the_halt_of_another_is_still_to_be_applied() =>
        Assert.Null(SeedRun.Run(312981795352, null, WorldKind.Recovery, readOnlyPercent: 100).Violation);

    [Fact]
    public void A_rebuilt_group_and_its_lost_original_can_have_leaders_of_the_same_term() =>
        Assert.Null(SeedRun.Run(146726009077, null, WorldKind.Recovery, readOnlyPercent: 0).Violation);

    [Fact]
    public void A_late_order_of_the_slower_of_two_recoveries_halts_no_group() =>
        Assert.Null(SeedRun.Run(624759653096, null, WorldKind.Recovery, readOnlyPercent: 0).Violation);

    [Fact]
    public void A_lost_node_finishes_the_removal_of_a_replica_that_it_had_begun() =>
        Assert.Null(SeedRun.Run(624759653110, null, WorldKind.Recovery, readOnlyPercent: 0).Violation);

    [Fact]
    public void A_recovery_does_not_wait_for_a_survivor_whose_drain_ends_after_the_plan() =>
        Assert.Null(SeedRun.Run(2031407266, null, WorldKind.Recovery, readOnlyPercent: 100).Violation);

    [Fact]
    public void A_group_that_is_formed_during_a_recovery_leaves_no_replicas_behind() =>
        Assert.Null(SeedRun.Run(431557655461, null, WorldKind.Recovery, readOnlyPercent: 0).Violation);

    [Theory]
    [InlineData(7338953358764872321, "a drained node did not listen to the recovery that had given it up")]
    [InlineData(795861002249, "a recovery waited for a survivor that the recovered cluster had drained")]
    [InlineData(795861002233, "an emptied first node founded a second cluster, although the survivors called it")]
    public void A_later_seed_that_found_something_is_clean(ulong seed, string found)
    {
        var violation = SeedRun.Run(seed, null, WorldKind.Recovery).Violation;

        Assert.True(violation is null, $"{violation?.Message}; this seed once found that {found}");
    }

    private static void Run(ulong first, long seeds, int readOnlyPercent = 0)
    {
        using var text = new StringWriter(CultureInfo.InvariantCulture);
        var options = Options.Parse(
            ["--recovery", "--read-only", $"{readOnlyPercent}", "--seed", $"{first}", "--seeds", $"{seeds}"]);

        var totals = new Campaign(options, text).Run();

        Assert.True(totals.Failed == 0, text.ToString());
        Assert.True(totals.Recovered > seeds / 2, $"too few clusters are recovered: {text}");
    }
}
