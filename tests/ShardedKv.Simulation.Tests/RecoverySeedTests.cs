using System.Globalization;
using ShardedKv.Simulation.Commands;
using ShardedKv.Simulation.Scenarios;

namespace ShardedKv.Simulation.Tests;

/// <summary>Worlds that lose a majority for good, and are recovered.</summary>
public sealed class RecoverySeedTests
{
    [Fact]
    public void The_first_seeds_are_clean() => Run(2, seeds: 4);

    [Trait("Category", "Long")]
    [Fact]
    public void Fixed_seeds_are_clean() => Run(6, seeds: 30);

    [Theory]
    [InlineData(5, "a replica that took over waited for a read at an index that only the lost nodes had")]
    [InlineData(113, "a change of members that was under way did not end at its target")]
    [InlineData(117, "a router kept a configuration that only the lost nodes had published")]
    [InlineData(404, "two survivors never learned where the third one was, though it knew")]
    public void A_seed_that_found_something_is_clean(int seed, string found)
    {
        var result = SeedRun.Run((ulong)seed, worlds: WorldKind.Recovery);

        Assert.True(result.Violation is null, $"{result.Violation?.Message}; this seed once found that {found}");
    }

    private static void Run(ulong first, long seeds)
    {
        using var text = new StringWriter(CultureInfo.InvariantCulture);

        var totals = new Campaign(Options.Parse(["--recovery", "--seed", $"{first}", "--seeds", $"{seeds}"]), text)
            .Run();

        Assert.True(totals.Failed == 0, text.ToString());
        Assert.True(totals.Recovered > seeds / 2, $"too few clusters are recovered: {text}");
    }
}
