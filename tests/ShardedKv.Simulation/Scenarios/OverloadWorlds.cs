using ShardedKv.Engine.Admission;
using ShardedKv.Simulation.Time;

namespace ShardedKv.Simulation.Scenarios;

/// <summary>Mixed worlds whose regions have such small limits that requests wait and are refused at every step of
/// admission. One in eight runs the real meta group, so its regions start without knowing the cluster.</summary>
internal static class OverloadWorlds
{
    public static Scenario Of(ulong seed)
    {
        var world = seed % 8 == 0 ? ClusterWorlds.Of(seed) : MixedWorlds.Of(seed);
        var random = Chance.Source(seed, "overload");
        var laneBytes = random.Pick([600L, 2_000, 1 << 20]);
        return world with
        {
            Kind = $"overload, {world.Kind}",
            Load = world.Load with { Regions = 2 },
            Mixed = world.Mixed! with { Clients = 5, HasTeller = true, IsCalm = false, LargePercent = 0 },
            Admission = new AdmissionProfile(
                RequestsMax: random.Pick([12, 24, 1_000]),
                MemoryBytes: random.Pick([12_000, 24_000, 1 << 20]),
                new LaneLimits
                {
                    RequestsMax = random.Pick([1, 2, 8]),
                    RewritesMin = 1,
                    BytesMin = laneBytes,
                    BytesMax = 3 * laneBytes,
                    CollectedBytesMax = random.Pick([1L, 1 << 30]),
                },
                HttpPercent: random.Pick([0, 50, 100]),
                ClosePercent: random.Pick([0, 0, 1])),
        };
    }
}
