using System.Globalization;
using ShardedKv.Simulation.Commands;
using ShardedKv.Simulation.Scenarios;
using Xunit.Abstractions;

namespace ShardedKv.Simulation.Tests;

/// <summary>Worlds that run the mixed workload on nodes with the real meta group and controller.</summary>
public sealed class ClusterSeedTests(ITestOutputHelper output)
{
    [Fact]
    public void The_first_seeds_are_clean() => Run(1, seeds: 5);

    [Trait("Category", "Long")]
    [Fact]
    public void Fixed_seeds_are_clean() => Run(6, seeds: 10);

    [Trait("Category", "Long")]
    [Fact]
    public void Fresh_seeds_are_clean() => Run(FreshSeeds.First, seeds: 30, ReadOnlyWorlds.UsualPercent);

    /// <summary>As with <see cref="FoundSeeds"/>, a test of the engine tells each story itself.</summary>
    [Theory]
    [InlineData(65, "a new node started its replica of g0 from the wrong first voters")]
    [InlineData(79, "an operation that g0 had refused never got a final answer once the cause had passed")]
    [InlineData(65200075, "the check of rest expected groups to sleep that real nodes keep awake")]
    [InlineData(65200675, "a node that stood still can hand in an attempt after its retry was refused")]
    public void A_seed_that_found_something_is_clean(int seed, string found)
    {
        var result = SeedRun.RunInThreeRounds((ulong)seed, worlds: WorldKind.Cluster);

        Assert.True(result.Violation is null, $"{result.Violation?.Message}; this seed once found that {found}");
    }

    [Fact]
    public void A_rolling_upgrade_raises_the_feature_level_and_gives_the_same_trace_again()
    {
        var drawn = ClusterWorlds.Of(1);
        var world = drawn with
        {
            Duration = TimeSpan.FromSeconds(3),
            Mixed = drawn.Mixed! with { RaiseAt = TimeSpan.Zero, Requests = 5 },
        };

        var (first, second) = (Trace(world), Trace(world));

        Assert.Contains("proposes RaiseLevel", first, StringComparison.Ordinal);
        Assert.EndsWith("clean\n", first, StringComparison.Ordinal);
        Assert.Equal(first, second);
    }

    [Fact]
    public void An_operation_is_not_refused_while_its_own_proposal_can_still_arrive() =>
        Assert.Null(SeedRun.Run(349419629626, null, WorldKind.Cluster).Violation);

    [Fact]
    public void A_join_goes_on_after_a_short_retirement_of_one_of_its_nodes() =>
        Assert.Null(SeedRun.Run(681858223517, null, WorldKind.Cluster).Violation);

    private static string Trace(Scenario world)
    {
        using var text = new StringWriter(CultureInfo.InvariantCulture);
        SeedRun.Run(world, text);
        return text.ToString();
    }

    private void Run(ulong first, long seeds, int readOnlyPercent = 0)
    {
        using var text = new StringWriter(CultureInfo.InvariantCulture);
        var options = Options.Parse(
            ["--cluster", "--read-only", $"{readOnlyPercent}", "--seed", $"{first}", "--seeds", $"{seeds}"]);

        var totals = new Campaign(options, text).Run();

        output.WriteLine(text.ToString());
        Assert.True(totals.Failed == 0, text.ToString());
        Assert.True(totals.Answered > seeds * 50, $"too few requests are answered: {text}");
        Assert.True(totals.Operations > seeds * 2 && totals.HandOffs > seeds, $"too few shards move: {text}");
        Assert.True(totals.Replaced > seeds && totals.Drained > 0, $"too few nodes leave: {text}");
    }

    [Fact]
    public void One_entry_can_end_a_drain_and_take_the_node_in_again_with_a_new_directory() =>
        Assert.Null(SeedRun.Run(447832355300, null, WorldKind.Cluster, readOnlyPercent: 0).Violation);
}
