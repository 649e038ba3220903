using System.Globalization;
using ShardedKv.Simulation.Commands;

namespace ShardedKv.Simulation.Tests;

/// <summary>Worlds in which members of Akka.Cluster hold leases, lose them, and are replaced.</summary>
public sealed class FailoverSeedTests
{
    [Fact]
    public void A_few_seeds_are_clean() => Run(1, seeds: 3);

    [Trait("Category", "Long")]
    [Fact]
    public void Fixed_seeds_are_clean() => Run(4, seeds: 20);

    [Trait("Category", "Long")]
    [Fact]
    public void Fresh_seeds_are_clean() => Run(FreshSeeds.First, seeds: 20);

    [Fact]
    public void A_client_whose_link_is_not_up_yet_gets_no_password_hashes() => Run(65, seeds: 1);

    [Trait("Category", "Long")]
    [Fact]
    public void Revocations_do_not_swamp_a_slow_group() => Run(1059, seeds: 1);

    private static void Run(ulong first, long seeds)
    {
        using var text = new StringWriter(CultureInfo.InvariantCulture);

        var totals = new Campaign(Options.Parse(["--failover", "--seed", $"{first}", "--seeds", $"{seeds}"]), text).Run();

        Assert.True(totals.Failed == 0, text.ToString());
    }
}
