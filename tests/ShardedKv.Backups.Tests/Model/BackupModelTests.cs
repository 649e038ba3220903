using System.Globalization;
using Xunit.Abstractions;

namespace ShardedKv.Backups.Tests.Model;

/// <summary>Runs the real scheduler, retention and restores against a model of a cluster and its target.</summary>
public sealed class BackupModelTests(ITestOutputHelper output)
{
    [Theory, InlineData(2), InlineData(3)]
    public void Weeks_of_faults_lose_no_point_and_heal(int seed) => Run(seed, days: 21);

    [Fact]
    public void A_run_replays_from_its_seed()
    {
        var (first, second) = (Run(seed: 5, days: 7), Run(seed: 5, days: 7));

        Assert.Equal(first.Ledger.All.Keys, second.Ledger.All.Keys);
        Assert.Equal(first.Counts, second.Counts);
        Assert.Equal(first.Storage.Calls, second.Storage.Calls);
    }

    /// <summary><c>SKV_SEED</c> sets the first seed, and <c>SKV_SEEDS</c> how many years are run.</summary>
    [Fact, Trait("Category", "Long")]
    public void A_year_of_faults_loses_no_point_and_heals()
    {
        foreach (var seed in Enumerable.Range(Setting("SKV_SEED", 64), Setting("SKV_SEEDS", 1)))
        {
            var world = Run(seed, days: 365);

            Assert.All(
                [
                    "rollback", "deletion", "listing", "verification", "restore of the rest", "failed attempt",
                    "change of retention", "confirmation",
                ],
                what => Assert.Contains(what, world.Counts.Keys));
        }
    }

    private static int Setting(string name, int otherwise) => Environment.GetEnvironmentVariable(name) is { } text
        ? int.Parse(text, CultureInfo.InvariantCulture)
        : otherwise;

    private BackupWorld Run(int seed, int days)
    {
        var world = new BackupWorld(seed);
        try
        {
            new Seasons(world).Run(TimeSpan.FromDays(days));
        }
        catch (Exception failure)
        {
            throw new InvalidOperationException(
                $"Seed {seed} has failed at {world.Activities.Now}: {failure.Message}\nReplay it with SKV_SEED={seed} "
                + "dotnet test -c Release tests/ShardedKv.Backups.Tests --filter A_year_of_faults\n"
                + string.Join('\n', world.Story),
                failure);
        }

        output.WriteLine($"Seed {seed}: {string.Join(", ", world.Counts.Select(one => $"{one.Value} {one.Key}"))}");
        return world;
    }
}
