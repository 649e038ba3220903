using System.Globalization;
using ShardedKv.Simulation.Commands;
using ShardedKv.Simulation.Scenarios;

namespace ShardedKv.Simulation.Tests;

/// <summary>Mixed worlds and cluster worlds with read-only nodes.</summary>
public sealed class ReadOnlySeedTests
{
    /// <summary>Read-only nodes answer several times as many in an average world.</summary>
    private const int ReadsPerSeedMin = 2;

    [Fact]
    public void The_first_mixed_seeds_are_clean() => Run("--mixed", first: 1, seeds: 8);

    [Fact]
    public void The_first_cluster_seeds_are_clean() => Run("--cluster", first: 1, seeds: 3);

    [Trait("Category", "Long")]
    [Fact]
    public void Fixed_cluster_seeds_are_clean() => Run("--cluster", first: 4, seeds: 8);

    [Trait("Category", "Long")]
    [Fact]
    public void A_sleeping_leader_catches_up_a_replica_that_does_not_know_it() => Run("--cluster", 500003, seeds: 1);

    [Fact]
    public void About_a_fifth_of_the_seeds_get_read_only_nodes_and_the_others_keep_their_worlds()
    {
        var worlds = Enumerable.Range(1, 500).Select(seed => MixedWorlds.Of((ulong)seed)).ToList();

        var drawn = worlds.ConvertAll(world => ReadOnlyWorlds.Add(world, ReadOnlyWorlds.UsualPercent));

        Assert.InRange(drawn.Count(world => world.ReadOnly is not null), 75, 125);
        Assert.All(worlds.Zip(drawn).Where(pair => pair.Second.ReadOnly is null), pair =>
            Assert.Same(pair.First, pair.Second));
    }

    [Fact]
    public void A_node_that_stays_away_returns_to_compacted_logs_and_the_trace_is_the_same_again()
    {
        var drawn = ReadOnlyWorlds.Add(MixedWorlds.Of(1), percent: 100);
        var world = drawn with
        {
            Faults = [],
            Driver = drawn.Driver with { Compaction = new() { EntriesMin = 1, TailEntriesMax = 2, HeldBytesMax = 0 } },
            ReadOnly = drawn.ReadOnly! with { Late = 0, DrainPercent = 0, StayAway = true },
        };
        using var first = new StringWriter(CultureInfo.InvariantCulture);
        using var second = new StringWriter(CultureInfo.InvariantCulture);

        var result = SeedRun.Run(world, first);
        SeedRun.Run(world, second);

        Assert.Null(result.Violation);
        Assert.True(result.Installs > 0, "No replica has needed a snapshot.");
        Assert.Contains("is no longer away", first.ToString(), StringComparison.Ordinal);
        Assert.Equal(first.ToString(), second.ToString());
    }

    private static void Run(string worlds, int first, int seeds)
    {
        using var text = new StringWriter(CultureInfo.InvariantCulture);
        var options = Options.Parse([worlds, "--read-only", "100", "--seed", $"{first}", "--seeds", $"{seeds}"]);

        var totals = new Campaign(options, text).Run();

        Assert.True(totals.Failed == 0, text.ToString());
        Assert.True(totals.ReadOnlyReads > seeds * ReadsPerSeedMin, $"Read-only nodes answer too few reads: {text}");
    }
}
