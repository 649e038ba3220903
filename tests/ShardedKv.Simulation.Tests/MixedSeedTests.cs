using System.Globalization;
using ShardedKv.Simulation.Commands;
using ShardedKv.Simulation.Scenarios;
using Xunit.Abstractions;

namespace ShardedKv.Simulation.Tests;

/// <summary>Worlds whose clients send requests of every kind to the same few keys.</summary>
public sealed class MixedSeedTests(ITestOutputHelper output)
{
    /// <summary>A world answers about three times as many.</summary>
    private const long AnsweredPerSeedMin = 50;

    private const long LookupsPerSeedMin = 8;
    private const int EntityRowsPerSeedMin = 10;

    [Fact]
    public void The_first_seeds_are_clean() => Run(1, seeds: 20);

    [Trait("Category", "Long")]
    [Fact]
    public void Fixed_seeds_are_clean() => Run(21, seeds: 100);

    [Trait("Category", "Long")]
    [Fact]
    public void Fresh_seeds_are_clean() =>
        Run(FreshSeeds.First, seeds: 100, ReadOnlyWorlds.UsualPercent);

    [Fact]
    public void The_first_seeds_with_a_collection_are_clean() => RunCollections(1, seeds: 8);

    [Fact]
    public void A_count_waits_for_the_transaction_that_replaces_an_uncovered_value() =>
        Assert.Null(SeedRun.RunInThreeRounds(907_922, worlds: WorldKind.Collections).Violation);

    [Fact]
    public void A_count_that_is_cut_short_at_a_moving_shard_counts_nothing_behind_its_end() =>
        Assert.Null(SeedRun.RunInThreeRounds(3_549_295_537_017, worlds: WorldKind.Collections).Violation);

    [Fact]
    public void A_move_ends_although_clients_keep_the_queue_of_proposals_full() =>
        Assert.Null(SeedRun.RunInThreeRounds(912_611, worlds: WorldKind.Collections).Violation);

    [Trait("Category", "Long")]
    [Fact]
    public void Fresh_seeds_with_a_collection_are_clean() => RunCollections(FreshSeeds.First, seeds: 300);

    [Fact]
    public void The_first_seeds_with_entities_are_clean() => RunEntities(1, seeds: 8);

    [Trait("Category", "Long")]
    [Fact]
    public void Fresh_seeds_with_entities_are_clean() => RunEntities(FreshSeeds.First, seeds: 300);

    /// <summary>As with <see cref="FoundSeeds"/>, a test of the engine tells each story itself.</summary>
    [Theory]
    [InlineData(10984, "a transaction's second attempt was never answered")]
    [InlineData(5368, "a transaction's retry was refused by a node that had not heard of the raised level")]
    [InlineData(92013286, "the same happened to a transaction whose fencing token had been refused")]
    [InlineData(93009840, "an aborted attempt was refused for an operation of the branch that did not apply")]
    [InlineData(16, "a key that a transaction had prepared expired before it was applied")]
    [InlineData(8594187100834550631, "the judge tried every order of range deletes that had deleted nothing")]
    [InlineData(1074, "the judge tried every order in which range deletes could pass over absent keys")]
    public void A_seed_that_found_something_is_clean(long seed, string found)
    {
        var result = SeedRun.RunInThreeRounds((ulong)seed, worlds: WorldKind.Mixed);

        Assert.True(result.Violation is null, $"{result.Violation?.Message}; this seed once found that {found}");
    }

    /// <summary>Uploads and downloads run on tasks, which must not take their order from threads or a clock.</summary>
    [Theory]
    [InlineData(1), InlineData(3)]
    public void A_world_with_large_values_gives_the_same_trace_again(int seed)
    {
        var drawn = MixedWorlds.Of((ulong)seed);
        var world = drawn with { Mixed = drawn.Mixed! with { LargePercent = 100, RaiseAt = null } };

        var (first, second) = (Trace(world), Trace(world));

        Assert.Contains("'large:", first, StringComparison.Ordinal);
        Assert.Equal(first, second);
    }

    private static string Trace(Scenario world)
    {
        using var text = new StringWriter(CultureInfo.InvariantCulture);
        SeedRun.Run(world, text);
        return text.ToString();
    }

    private void Run(ulong first, long seeds, int readOnlyPercent = 0) =>
        Assert.InRange(
            Run(WorldKind.Mixed, first, seeds, readOnlyPercent).Answered, seeds * AnsweredPerSeedMin, long.MaxValue);

    private void RunEntities(ulong first, long seeds) =>
        Assert.InRange(
            Run(WorldKind.Entities, first, seeds, 0).EntityRows, seeds * EntityRowsPerSeedMin, long.MaxValue);

    private void RunCollections(ulong first, long seeds) =>
        Assert.InRange(Run(WorldKind.Collections, first, seeds, 0).Lookups, seeds * LookupsPerSeedMin, long.MaxValue);

    private CampaignTotals Run(WorldKind worlds, ulong first, long seeds, int readOnlyPercent)
    {
        using var text = new StringWriter(CultureInfo.InvariantCulture);
        var options = new Options(
            first, seeds, null, Jobs: 1, Trace: false, KeepGoing: false, Path.GetTempPath(), Help: false)
        {
            Worlds = worlds,
            ReadOnlyPercent = readOnlyPercent,
        };

        var totals = new Campaign(options, text).Run();

        output.WriteLine(text.ToString());
        Assert.True(totals.Failed == 0, text.ToString());
        return totals;
    }
}
