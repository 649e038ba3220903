using ShardedKv.Engine.Drivers;
using ShardedKv.Raft;
using ShardedKv.Simulation.Operations;
using ShardedKv.Simulation.Time;

namespace ShardedKv.Simulation.Scenarios;

/// <summary>Adds read-only nodes to a mixed, cluster, recovery or deployment world.</summary>
internal static class ReadOnlyWorlds
{
    /// <summary>The share of seeds that get read-only nodes when the command line names none.</summary>
    public const int UsualPercent = 20;

    /// <summary>A pause that is so long that the step never comes.</summary>
    private static readonly TimeSpan Never = TimeSpan.FromDays(10_000);

    /// <summary>Whether worlds of this kind can have read-only nodes.</summary>
    public static bool Suit(WorldKind kind) =>
        kind is WorldKind.Mixed or WorldKind.Cluster or WorldKind.Recovery or WorldKind.Deployments;

    /// <summary>The draws have a random source of their own, so a seed without read-only nodes keeps its trace. A seed
    /// that has them at one percentage has the same ones at every higher percentage.</summary>
    public static Scenario Add(Scenario world, int percent)
    {
        var random = Chance.Source(world.Seed, "read-only nodes");
        if (random.Next(100) >= percent)
        {
            return world;
        }

        var (nodes, mixed) = (1 + random.Next(2), world.Mixed!);

        // In a calm world every request must be answered, which the clients of an absent node cannot expect.
        var profile = new ReadOnlyProfile(
            nodes,
            Late: random.Pick([0, 0, 1]),
            Regions: mixed.IsCalm ? 0 : nodes,
            AbsenceMax: TimeSpan.FromMilliseconds(random.Pick([500, 2000, 5000])),
            DrainPercent: random.Pick([0, 0, 30]),
            StayAway: random.Chance(50));
        world = world with
        {
            Kind = $"{world.Kind}, read-only nodes",
            ReadOnly = profile,
            Load = world.Load with { Regions = world.Load.Regions + profile.Regions },
            Driver = world.Driver with { Compaction = ShortLogs(random) },
            Mixed = mixed.IsCalm ? mixed : mixed with { Requests = 45, ThinkMax = TimeSpan.FromMilliseconds(150) },
        };
        return world.Cluster is null ? WithController(world, random) : world;
    }

    /// <summary>An absent node soon needs a snapshot, and a log that is kept for it stands out.</summary>
    private static CompactionOptions ShortLogs(SeededRandom random) => new()
    {
        EntriesMin = random.Pick([1, 5, 20]),
        TailEntriesMax = random.Pick([2, 20, 50]),
        HeldBytesMax = random.Pick([0, 2000, 1 << 20]),
    };

    /// <summary>The product must decide the members of the groups, so its controller takes the operator's place. That
    /// controller raises the feature level at once, so only cluster worlds have read-only nodes in an upgrade.
    /// </summary>
    private static Scenario WithController(Scenario world, SeededRandom random) => world with
    {
        Members = new MemberProfile(Never, TimeSpan.FromSeconds(random.Pick([2, 60])), Even: false, Zones: 0),
        Operations = [.. world.Operations.Where(kind => kind == OperationKind.Transfer)],
        Mixed = world.Mixed! with { RaiseAt = null },
    };
}
