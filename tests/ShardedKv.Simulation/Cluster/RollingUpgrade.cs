using ShardedKv.Core.Configurations;
using ShardedKv.Core.Groups;
using ShardedKv.Core.Meta;
using ShardedKv.Raft;
using ShardedKv.Simulation.Nodes;
using ShardedKv.Simulation.Scenarios;
using ShardedKv.Simulation.Time;

namespace ShardedKv.Simulation.Cluster;

/// <summary>
/// Restarts the founders of a cluster with the new version, one at a time. An old version runs today's code, but
/// reports an earlier feature level and founds the cluster at that level.
/// </summary>
internal sealed class RollingUpgrade(World world, SeededRandom random)
{
    private static readonly TimeSpan PauseMax = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan Look = TimeSpan.FromMilliseconds(100);

    public static ReadOnlyMemory<byte> AsWrittenAt(int level, ReadOnlyMemory<byte> command) =>
        level < FeatureLevels.Known && MetaCommandCodec.Decode(command) is InitializeMeta first
            ? MetaCommandCodec.Encode(first with { FeatureLevel = level })
            : command;

    /// <summary>The nodes that still have the old version.</summary>
    public SortedSet<NodeName> Old { get; } =
        world.Scenario is { Mixed.RaiseAt: not null } or { Deployments.BeginsWithOldRelease: true }
            ? [.. world.Nodes.Take(world.Scenario.Founders).Select(node => node.Name)]
            : [];

    public int LevelOf(SimulatedNode node) => !Old.Contains(node.Name) ? FeatureLevels.Known
        : world.Scenario.Deployments is null ? MixedProfile.PreviousLevel
        : FeatureLevels.Operators;

    /// <param name="raised">Called when all regions know the new level, unless the load has ended by then.</param>
    public void Begin(TimeSpan after, Action raised)
    {
        world.Time.After(after, UpgradeNext);
        world.Time.Every(Look, () =>
        {
            var isRaised = world.Cluster!.Clients.All(client => client.Meta?.FeatureLevel == FeatureLevels.Known);
            if (isRaised && world.Time.Now < world.FaultsEndAt)
            {
                raised();
            }

            return !isRaised;
        });
    }

    private void UpgradeNext()
    {
        if (Old.Count == 0)
        {
            return;
        }

        var node = world.NodeOf(random.Pick([.. Old]));
        world.Trace.Line($"{node.Name}", "is upgraded");
        node.Crash();
        Old.Remove(node.Name);
        node.Start();
        world.Time.After(random.UpTo(PauseMax), UpgradeNext);
    }
}
