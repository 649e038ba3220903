using ShardedKv.Simulation.Operations;
using ShardedKv.Simulation.Time;

namespace ShardedKv.Simulation.Scenarios;

/// <summary>
/// Mixed worlds without the stand-in: the nodes found a cluster and run its meta group, and every change to the
/// cluster is an operation that is submitted at a node.
/// </summary>
internal static class ClusterWorlds
{
    public static Scenario Of(ulong seed)
    {
        // These worlds need several founders, and their operator replaces machines.
        var mixed = MixedWorlds.Of(seed, allowsSoleVoters: false);
        var random = Chance.Source(seed, "cluster");
        return mixed with
        {
            Kind = $"cluster, {mixed.Kind}",
            Spares = 2 + random.Next(2),
            Duration = TimeSpan.FromSeconds(6 + random.Next(9)),
            Operations = random.Chance(50) ? [OperationKind.Transfer] : [],

            // Only the size of chunks is used, because the controller decides which shards move.
            Moves = MoveWorlds.Of(seed).Moves! with { ChunkBytes = Engine.HandOff.HandOffBounds.ChunkBytesMax },
            Members = new MemberProfile(
                Milliseconds(1000, 3000, 6000),
                ReplaceAfter: Milliseconds(1500, 4000, 60_000),
                Even: random.Chance(25),
                Zones: random.Pick([0, 0, 2, 3])),

            // Shards move in all of these worlds, so a request may run out of time even without faults.
            Mixed = mixed.Mixed! with { IsCalm = false, ThinkMax = Milliseconds(40, 150, 400) },
            Cluster = new ClusterProfile(
                OperationPause: Milliseconds(500, 2000, 5000),
                PlanTimeLimit: Milliseconds(100, 2000, 3_600_000),
                SaveErrorPercent: random.Pick([0, 0, 20]),
                FoundsUnderFaults: random.Chance(40)),
        };

        TimeSpan Milliseconds(params int[] choices) => TimeSpan.FromMilliseconds(random.Pick(choices));
    }
}
