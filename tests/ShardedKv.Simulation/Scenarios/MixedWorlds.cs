using ShardedKv.Engine.HandOff;
using ShardedKv.Raft;
using ShardedKv.Raft.Leases;
using ShardedKv.Simulation.Time;

namespace ShardedKv.Simulation.Scenarios;

/// <summary>Short worlds in which requests of every kind meet on the same few keys.</summary>
internal static class MixedWorlds
{
    private const int TickMilliseconds = 50;
    private const int ElectionTicks = 8;

    public static Scenario Of(ulong seed, bool allowsSoleVoters = true)
    {
        var moves = MoveWorlds.Of(seed);
        var random = Chance.Source(seed, "mixed");
        var delay = TimeSpan.FromMilliseconds(random.Pick([1, 3, 10]));
        var world = moves with
        {
            Kind = "mixed",
            GroupsApart = false,
            Groups = 2,
            Shards = random.Pick([2, 3, 4]),
            Duration = TimeSpan.FromSeconds(3 + random.Next(4)),
            Tick = TimeSpan.FromMilliseconds(TickMilliseconds),
            Raft = moves.Raft with
            {
                HeartbeatTicks = 2,
                ElectionTicksMin = ElectionTicks,
                ElectionTicksMax = 2 * ElectionTicks,
                QuiesceAfterTicks = random.Chance(30) ? (2 * ElectionTicks) + random.Next(10) : 0,
                Lease = random.Chance(50)
                    ? new LeaseOptions(ElectionTicks * TickMilliseconds, DriftPercentMax: 10)
                    : null,
            },
            DriftPerMille = random.Pick([0, 1, 20]),
            AttemptTimeout = TimeSpan.FromMilliseconds(random.Pick([200, 1000])),
            FaultPause = TimeSpan.FromMilliseconds(random.Pick([500, 1500, 3000])),
            FaultScale = random.Pick([20, 50, 100]),

            // A clock that leaps makes keys expire early by the clients' clock, which the judge must not allow.
            Faults = moves.Faults.Remove(FaultKind.ClockLeap),
            Moves = random.Chance(50) ? moves.Moves! with { ChunkBytes = HandOffBounds.ChunkBytesMax } : null,
            HandOffs = moves.HandOffs with { AnnouncedBytesPerSecond = 1 << 20 },

            // Connections do not repeat packets, and "nothing was done" relies on that.
            Network = new NetworkProfile(
                delay / 5, delay, random.Pick([0, 0, 1, 3]), DuplicatePercent: 0, InOrder: random.Chance(50),
                LatePercent: random.Pick([0, 0, 1]), LateMax: TimeSpan.FromMilliseconds(random.Pick([500, 3000]))),
            Disk = moves.Disk with { WriteMin = delay / 10, WriteMax = delay, ApplyMax = delay * random.Next(2) },
            Load = moves.Load with { Clients = 0, Regions = 2 + random.Next(2), Deadline = TimeSpan.FromSeconds(4) },
            LeaderReads = null,
            Driver = moves.Driver with { GathersCommands = seed % 4 != 0 },

            // After a session's lifetime, a resend is a new write.
            Limits = new() { SessionsMax = ScenarioDraw.SessionsMaxOf(seed) },
            Mixed = new MixedProfile(
                Clients: 3 + random.Next(3),
                Requests: 30,
                ThinkMax: TimeSpan.FromMilliseconds(random.Pick([5, 40, 150])),
                Pace: delay * 3,
                LargePercent: random.Pick([0, 0, 15]))
            {
                ChecksRest = random.Chance(5),
                HasTeller = seed % 3 == 0,
            },
        };
        return random.Next(100) switch
        {
            < 12 => Calm(world),
            < 27 => Upgraded(world, random),
            >= 85 => SmallPieces(world),
            >= 77 when allowsSoleVoters => world with { Kind = "mixed, sole voters", Replicas = 1, Spares = 2 },
            _ => world,
        };
    }

    /// <summary>Each group has several shards, so that a lookup reads them together, and they move all the time.
    /// </summary>
    public static Scenario ForCollections(ulong seed)
    {
        var (world, random) = (Of(seed), Chance.Source(seed, "collections"));
        var moves = new MoveProfile(
            TimeSpan.FromMilliseconds(random.Pick([300, 800])), random.Pick([0, 50, 100]),
            TimeSpan.FromMilliseconds(random.Pick([50, 500])), random.Pick([200, 600, HandOffBounds.ChunkBytesMax]));
        return world with
        {
            Kind = $"collections, {world.Kind}",
            Shards = random.Pick([3, 5, 8]),
            Duration = TimeSpan.FromSeconds(world.Mixed!.RaiseAt is null ? 3 : 6),
            Moves = world.Mixed.IsCalm ? null : moves,
            Mixed = world.Mixed with
            {
                IsForCollections = true,
                Clients = 1,
                Requests = 5,
                LargePercent = 0,
                HasTeller = false,
                ChecksRest = random.Chance(1),
            },
        };
    }

    /// <summary>Such a world, in which restores can fence the actors, because no round watches a shard.</summary>
    public static Scenario ForEntities(ulong seed) => ForCollections(seed) is var world && world.Mixed is { } mixed
        ? world with
        {
            Kind = world.Kind.Replace("collections", "entities", StringComparison.Ordinal),
            Mixed = mixed with { IsForCollections = false, IsForEntities = true },
        }
        : world;

    /// <summary>Shards are copied in the background in many pieces, so that clients change the rows meanwhile.
    /// </summary>
    private static Scenario SmallPieces(Scenario world) => world with
    {
        Kind = "mixed, small pieces",
        Moves = new MoveProfile(TimeSpan.FromMilliseconds(500), 100, TimeSpan.FromSeconds(2), ChunkBytes: 60),
        HandOffs = world.HandOffs with { RowsLagMax = 0, AnnouncedRest = 0 },
        Mixed = world.Mixed! with { ThinkMax = TimeSpan.FromMilliseconds(150), LargePercent = 0 },
    };

    private static Scenario Calm(Scenario world) => world with
    {
        Kind = "mixed, calm",
        Faults = [],
        Operations = [],
        Moves = null,
        Network = world.Network with { LossPercent = 0, LatePercent = 0 },
        Disk = world.Disk.Calmed(),
        Driver = new() { GathersCommands = true },
        Raft = world.Raft with
        {
            AppendEntriesMax = 64,
            AppendBytesMax = 1 << 20,
            InFlightAppendsMax = 64,
            InFlightBytesMax = 1 << 20,
            UncommittedBytesMax = 1 << 20,
            PendingReadsMax = 1000,
        },
        Mixed = world.Mixed! with { IsCalm = true, Clients = 5, ThinkMax = TimeSpan.FromMilliseconds(2) },
    };

    private static Scenario Upgraded(Scenario world, SeededRandom random) => world with
    {
        Kind = "mixed, upgraded",
        Duration = world.Duration + World.PlacementDelay,
        Mixed = world.Mixed! with { RaiseAt = random.UpTo(TimeSpan.FromSeconds(2)), Requests = 18 },
    };
}
