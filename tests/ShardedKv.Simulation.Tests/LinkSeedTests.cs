using System.Globalization;
using ShardedKv.Simulation.Commands;

namespace ShardedKv.Simulation.Tests;

/// <summary>Worlds whose links fail one by one and are relayed.</summary>
public sealed class LinkSeedTests
{
    [Fact]
    public void A_few_seeds_are_clean() => Run(1, seeds: 3);

    [Trait("Category", "Long")]
    [Fact]
    public void Fresh_seeds_are_clean() => Run(FreshSeeds.First, seeds: 15);

    [Fact]
    public void A_node_follows_a_client_that_has_not_returned_to_their_link_yet() => Run(35, seeds: 1);

    [Theory, InlineData(36UL), InlineData(700_108UL)]
    public void A_broken_link_between_distant_nodes_costs_no_lease(ulong seed) => Run(seed, seeds: 1);

    [Fact]
    public void A_watch_works_soon_after_two_attempts_of_a_probe_were_lost() => Run(900_896_914_069, seeds: 1);

    [Fact]
    public void A_shard_whose_leader_has_just_answered_does_not_count_as_silent() => Run(349_419_629_125, seeds: 1);

    [Theory, InlineData(547_627_261_018), InlineData(547_627_261_110)]
    public void A_watch_that_the_leaders_have_just_begun_does_not_find_them_silent(ulong seed) => Run(seed, seeds: 1);

    private static void Run(ulong first, long seeds)
    {
        using var text = new StringWriter(CultureInfo.InvariantCulture);
        var options = Options.Parse(["--links", "--seed", $"{first}", "--seeds", $"{seeds}"]);

        var totals = new Campaign(options, text).Run();

        Assert.True(totals.Failed == 0, text.ToString());
    }
}
