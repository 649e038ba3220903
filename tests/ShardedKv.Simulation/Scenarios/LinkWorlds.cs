using ShardedKv.Raft;
using ShardedKv.Simulation.Time;

namespace ShardedKv.Simulation.Scenarios;

/// <summary>Clusters in three zones, with the product's default times, in which only links and relays fail.</summary>
internal static class LinkWorlds
{
    private const int Regions = LinkProfile.RegionsOfNodes + 2;

    /// <summary>The pause of an operator who does nothing.</summary>
    private static readonly TimeSpan Never = TimeSpan.FromDays(1_000_000);

    public static Scenario Of(ulong seed)
    {
        var cluster = ClusterWorlds.Of(seed);
        var random = Chance.Source(seed, "links");
        var (near, far) = random.Pick([(2, 2), (30, 30), (2, 150), (30, 150), (150, 150)]);

        // A chain of more nodes that are all far apart would be longer than the default times allow.
        var (replicas, spares) = near == 150 ? (3, 0) : random.Pick([(3, 0), (3, 1), (3, 2), (5, 0)]);
        var zones = Enumerable.Range(0, replicas + spares).Select(number => number % 3)
            .Concat(Enumerable.Range(0, Regions).Select(_ => random.Next(3)));
        var hasFailover = seed % 4 == 0;
        return cluster with
        {
            Kind = hasFailover ? "links, failover" : "links",
            Links = new LinkProfile([.. zones], TimeSpan.FromMilliseconds(near), TimeSpan.FromMilliseconds(far)),
            Failover = hasFailover ? new FailoverProfile(Members: Regions, Timeout: 2_500, SparesMembers: true) : null,
            Replicas = replicas,
            Spares = spares,
            Duration = TimeSpan.FromSeconds(hasFailover ? 20 : 30),
            Tick = TimeSpan.FromMilliseconds(20),
            Raft = new ReplicaOptions
            {
                Self = default,
                HeartbeatTicks = 5,
                ElectionTicksMin = 25,
                ElectionTicksMax = 50,
                QuiesceAfterTicks = random.Chance(25) ? 100 : 0,
            },
            Driver = new() { GathersCommands = true },
            HandOffs = new(),
            Limits = new(),
            AttemptTimeout = TimeSpan.FromSeconds(1),
            Faults = [],
            Operations = [],
            SnapshotFailPercent = 0,
            Network = NetworkProfile.Calm,
            Disk = cluster.Disk.Calmed() with { ApplyMax = TimeSpan.Zero },
            Load = cluster.Load with { Regions = Regions, Deadline = TimeSpan.FromSeconds(10) },
            Members = new MemberProfile(Never, ReplaceAfter: TimeSpan.FromMinutes(10), Even: false, Zones: 0),
            Cluster = new ClusterProfile(
                Never, PlanTimeLimit: TimeSpan.FromMinutes(10), SaveErrorPercent: 0, FoundsUnderFaults: false),
            Mixed = new MixedProfile(
                Clients: 3,
                Requests: 60,
                ThinkMax: TimeSpan.FromSeconds(1),
                Pace: TimeSpan.FromMilliseconds(far + 5),
                LargePercent: 0),
        };
    }
}
