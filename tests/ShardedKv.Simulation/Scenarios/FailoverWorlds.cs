using ShardedKv.Simulation.Time;

namespace ShardedKv.Simulation.Scenarios;

/// <summary>Clusters with the real meta group, whose only clients are members of Akka.Cluster with membership leases.
/// </summary>
internal static class FailoverWorlds
{
    public static Scenario Of(ulong seed)
    {
        var cluster = ClusterWorlds.Of(seed);
        var random = Chance.Source(seed, "failover");
        var sparesMembers = random.Chance(25);
        return cluster with
        {
            Kind = $"failover, {cluster.Kind}",
            Failover = new FailoverProfile(Members: random.Pick([2, 3, 6]), Timeout: random.Pick([1_000, 2_500]), sparesMembers),
            Duration = TimeSpan.FromSeconds(20),
            Limits = cluster.Limits with { ValueBytesMax = 1 << 20, SessionLifetime = TimeSpan.FromHours(1) },
            Mixed = cluster.Mixed! with { RaiseAt = null },
            Network = sparesMembers ? NetworkProfile.Calm : cluster.Network,

            // Leases rely on the rate of clocks, so none may leap.
            Faults = sparesMembers
                ? [FaultKind.Restart, FaultKind.Crash, FaultKind.CrashAll, FaultKind.Pause, FaultKind.CrashInElection]
                : [.. cluster.Faults.Where(fault => fault != FaultKind.ClockLeap), FaultKind.Partition, FaultKind.Pause],
        };
    }
}

/// <param name="Timeout">Of the members' leases, in milliseconds.</param>
/// <param name="SparesMembers">Only the store's nodes fail, so nobody may be declared dead.</param>
internal sealed record FailoverProfile(int Members, long Timeout, bool SparesMembers);
