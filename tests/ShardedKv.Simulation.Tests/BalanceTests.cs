using ShardedKv.Simulation.Scenarios;
using Xunit.Abstractions;

namespace ShardedKv.Simulation.Tests;

/// <summary>The real controller's balancer under a load that puts 80 % of the requests on one of three nodes.</summary>
public sealed class BalanceTests(ITestOutputHelper output)
{
    private static readonly TimeSpan TwoMinutes = TimeSpan.FromMinutes(2);

    [Trait("Category", "Long")]
    [Theory]
    [InlineData(3, "Moving shards")]
    [InlineData(6, "Moving the leader")]
    public void A_skewed_load_is_spread_within_two_minutes_and_then_stays_still(int groups, string firstMove)
    {
        var world = new World(Calm(groups), trace: null);
        world.Start();
        Pass(world, TimeSpan.FromSeconds(20));
        var load = world.Skew!;

        load.Begin();
        Pass(world, TimeSpan.FromSeconds(10));
        var before = load.BusiestShare();
        Pass(world, TwoMinutes - TimeSpan.FromSeconds(10));
        var (after, moves, configuration) = (load.BusiestShare(), load.Moves.Count, world.Meta.LastConfiguration());
        Pass(world, TwoMinutes);

        load.Moves.ForEach(move => output.WriteLine($"{move.At}: {move.Reason}"));
        output.WriteLine($"The busiest node had {before:P0} of the requests, and then {after:P0}.");
        Assert.InRange(before, 0.7, 0.9);
        Assert.InRange(after, 0.33, 0.47);
        Assert.StartsWith(firstMove, load.Moves[0].Reason, StringComparison.Ordinal);
        Assert.Equal((moves, configuration), (load.Moves.Count, world.Meta.LastConfiguration()));
        world.End();
    }

    private static void Pass(World world, TimeSpan time) => world.Time.RunUntil(world.Time.Now + time, () => false);

    private static Scenario Calm(int groups)
    {
        var drawn = ClusterWorlds.Of(1);
        return drawn with
        {
            Replicas = 3,
            Spares = 0,
            Groups = groups,
            Shards = 48,
            Tick = TimeSpan.FromMilliseconds(100),
            Faults = [],
            Operations = [],
            Network = NetworkProfile.Calm,
            Disk = drawn.Disk.Calmed(),
            SnapshotFailPercent = 0,
            Mixed = drawn.Mixed! with { RaiseAt = null, HasTeller = false },
            Members = drawn.Members! with { Even = false, Zones = 0 },
            Cluster = ClusterProfile.OfBalancer,
        };
    }
}
