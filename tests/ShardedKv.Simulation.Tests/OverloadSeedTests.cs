using System.Globalization;
using ShardedKv.Simulation.Commands;
using ShardedKv.Simulation.Scenarios;

namespace ShardedKv.Simulation.Tests;

/// <summary>Worlds whose regions have tiny limits for memory, requests and the queues of their groups.</summary>
public sealed class OverloadSeedTests
{
    [Fact]
    public void The_first_seeds_are_clean_although_requests_end_at_each_limit()
    {
        var traces = string.Concat(Enumerable.Range(1, 12).Select(seed => CleanTrace((ulong)seed)));

        Assert.All(
            ["has no memory for a body", "refuses at once: Busy", "refuses at once: Unavailable", "ends a wait: Busy"],
            line => Assert.Contains(line, traces, StringComparison.Ordinal));
    }

    [Fact]
    public void The_same_seed_gives_the_same_trace_again() => Assert.Equal(CleanTrace(3), CleanTrace(3));

    [Trait("Category", "Long")]
    [Fact]
    public void Fresh_seeds_are_clean()
    {
        using var text = new StringWriter(CultureInfo.InvariantCulture);
        var first = FreshSeeds.First;

        var totals = new Campaign(Options.Parse(["--overload", "--seed", $"{first}", "--seeds", "50"]), text).Run();

        Assert.True(totals.Failed == 0, text.ToString());
    }

    private static string CleanTrace(ulong seed)
    {
        using var text = new StringWriter(CultureInfo.InvariantCulture);
        var result = SeedRun.Run(seed, text, WorldKind.Overload);
        Assert.True(result.Violation is null, $"--overload --seed {seed}: {result.Violation?.Message}");
        return text.ToString();
    }
}
