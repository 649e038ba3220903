using ShardedKv.Simulation.Time;

namespace ShardedKv.Simulation.Scenarios;

/// <summary>Worlds with a real meta group, which lose a majority while shards and replicas move.</summary>
internal static class RecoveryWorlds
{
    public static Scenario Of(ulong seed)
    {
        var cluster = ClusterWorlds.Of(seed);
        var random = Chance.Source(seed, "recovery");
        return cluster with
        {
            Kind = $"recovery, {cluster.Kind}",
            LosesMajority = true,
            Replicas = random.Pick([3, 3, 3, 5]),
            Spares = random.Pick([0, 2, 2, 3]),
            Duration = TimeSpan.FromMilliseconds(random.Next(500, 6_000)),
            Mixed = cluster.Mixed! with { RaiseAt = null },
            Cluster = cluster.Cluster! with { OperationPause = TimeSpan.FromMilliseconds(random.Pick([300, 1_500])) },
        };
    }
}
