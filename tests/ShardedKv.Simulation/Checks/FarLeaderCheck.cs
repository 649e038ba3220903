using ShardedKv.Raft;
using ShardedKv.Simulation.Scenarios;

namespace ShardedKv.Simulation.Checks;

/// <summary>Once the links work again, a node that is far from the others ends up leading nothing.</summary>
internal static class FarLeaderCheck
{
    /// <summary>Covers the longest trial of a repaired link, and the time that a distance has to last.</summary>
    private static readonly TimeSpan Bound = TimeSpan.FromSeconds(90);

    private static readonly TimeSpan Stays = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan LookInterval = TimeSpan.FromMilliseconds(100);

    public static void Run(World world)
    {
        if (world.Scenario.Links is not { } links || links.Far <= links.Near)
        {
            return;
        }

        var far = world.Nodes.Single(node => links.Zones[node.Number] == LinkProfile.FarZone);
        var (end, ledAt) = (world.Time.Now + Bound, world.Time.Now);
        while (world.Time.Now < ledAt + Stays)
        {
            world.Time.RunUntil(world.Time.Now + LookInterval, () => false);
            if (far.Shells.FirstOrDefault(shell => shell.Status.Role == ReplicaRole.Leader) is { } leader)
            {
                ledAt = world.Time.Now < end
                    ? world.Time.Now
                    : throw new PropertyViolation(Property.FarLeader, $"{far.Name} still leads {leader.Disk.Group}");
            }
        }
    }
}
