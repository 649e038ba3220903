using ShardedKv.Core.Requests;
using ShardedKv.Simulation.Time;

namespace ShardedKv.Simulation.Scenarios;

/// <summary>Worlds with a real meta group, whose hosts come and go as the nodes' health allows.</summary>
internal static class DeploymentWorlds
{
    /// <summary>The names that hosts can have. A new host gets the one that has been free for longest.</summary>
    private const int Names = 8;

    private const int SmallPercent = 40;

    /// <summary>The choice of small worlds has a random source of its own.</summary>
    public static Scenario Of(ulong seed)
    {
        var (world, random) = (WithThreeOrMore(seed), Chance.Source(seed, "small deployments"));
        return !random.Chance(SmallPercent) ? world : world with
        {
            Kind = $"small {world.Kind}",
            Members = world.Members! with { Even = true },
            Deployments = world.Deployments! with
            {
                IsSmall = true,
                Founders = random.Pick([1, 1, 1, 2, 3]),
                Steps = 4 + random.Next(6),
                FoundedAt = null,
            },
        };
    }

    private static Scenario WithThreeOrMore(ulong seed)
    {
        var cluster = ClusterWorlds.Of(seed);
        var random = Chance.Source(seed, "deployments");
        return cluster with
        {
            Kind = $"deployments, {cluster.Kind}",
            Spares = Names - cluster.Replicas,
            Duration = TimeSpan.FromSeconds(10 + random.Next(15)),

            // Only the operator destroys disks.
            Faults = cluster.Faults.Remove(FaultKind.Wipe),
            Members = cluster.Members! with { ReplaceAfter = Seconds(5, 5, 12, 12, 80), Even = random.Chance(40) },
            Mixed = cluster.Mixed! with { RaiseAt = null, Clients = 3, ThinkMax = Seconds(1), ChecksRest = false },
            Cluster = cluster.Cluster! with { OperationPause = Seconds(2, 6, 30) },
            Deployments = new DeploymentProfile(
                Founders: random.Pick([3, 3, 3, 4, 5]),
                Steps: 2 + random.Next(4),
                AreTemporary: random.Chance(50),
                HandOverMax: Seconds(1, 4, 25),
                FoundedAt: !random.Chance(25) ? null
                    : random.Chance(70) ? FeatureLevels.Oldest
                    : FeatureLevels.Operators),
        };

        TimeSpan Seconds(params int[] choices) => TimeSpan.FromSeconds(random.Pick(choices));
    }
}
