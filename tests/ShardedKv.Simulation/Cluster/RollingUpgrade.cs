using ShardedKv.Core.Configurations;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Controller;
using ShardedKv.Engine.Meta;
using ShardedKv.Raft;
using ShardedKv.Simulation.Nodes;
using ShardedKv.Simulation.Time;

namespace ShardedKv.Simulation.Cluster;

/// <summary>
/// Restarts the founders of a cluster with the new version, one at a time. An old version runs today's code, but
/// reports an earlier feature level and founds the cluster at that level. In some worlds the new level has to wait,
/// and a node is rolled back meanwhile.
/// </summary>
internal sealed class RollingUpgrade(World world, SeededRandom random)
{
    private static readonly TimeSpan PauseMax = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan Look = TimeSpan.FromMilliseconds(100);

    /// <summary>The product's day, scaled like the other times of these worlds.</summary>
    private static readonly TimeSpan LevelDelay = TimeSpan.FromSeconds(6);

    private readonly Dictionary<NodeName, (DirectoryId Directory, TimeSpan At)> _upgraded = [];
    private readonly bool _levelWaits = world.Source("level wait").Chance(35);
    private bool _rollsBack = world.Source("rollback").Chance(50);

    /// <summary>The nodes' setting. The default's day is cut so short that the load meets the newest level.</summary>
    public LevelPolicy Policy =>
        _levelWaits ? new LevelPolicy(LevelDelay) : LevelPolicy.Default with { Delay = PauseMax };

    /// <summary>Whether the node has had its new version for less than the delay, by its own clock.</summary>
    public bool IsWaiting(NodeName name) => _levelWaits && _upgraded.TryGetValue(name, out var upgrade)
        && world.NodeOf(name) is var node && node.Directory.Incarnation == upgrade.Directory
        && world.Time.Now - upgrade.At < node.Clock.True(LevelDelay);

    /// <summary>Lowers the level of a command that founds the cluster.</summary>
    public ReadOnlyMemory<byte> AsWrittenAt(int level, ReadOnlyMemory<byte> command) =>
        (world.Scenario.Deployments?.FoundedAt ?? level) is var founded and < FeatureLevels.Known
        && MetaCommandCodec.Decode(command) is InitializeMeta first
            ? MetaCommandCodec.Encode(first with { FeatureLevel = founded })
            : command;

    /// <summary>The nodes that still have the old version.</summary>
    public SortedSet<NodeName> Old { get; } =
        world.Scenario is { Mixed.RaiseAt: not null } or { Deployments.FoundedAt: FeatureLevels.Oldest }
            ? [.. world.Nodes.Take(world.Scenario.Founders).Select(node => node.Name)]
            : [];

    public int LevelOf(SimulatedNode node) => Old.Contains(node.Name) ? FeatureLevels.Oldest : FeatureLevels.Known;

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
            if (_levelWaits && _rollsBack && _upgraded.Count > 0)
            {
                _rollsBack = false;
                world.Time.After(random.UpTo(PauseMax), RollBack);
            }

            return;
        }

        var node = world.NodeOf(random.Pick([.. Old]));
        world.Trace.Line($"{node.Name}", "is upgraded");
        node.Crash();
        Old.Remove(node.Name);
        _upgraded[node.Name] = (node.Directory.Incarnation, world.Time.Now);
        node.Start();
        world.Time.After(random.UpTo(PauseMax), UpgradeNext);
    }

    /// <summary>The old version may stay for longer than the level would have waited.</summary>
    private void RollBack()
    {
        var node = world.NodeOf(random.Pick([.. _upgraded.Keys.Order()]));
        if (IsWaiting(node.Name) && world.Meta.FeatureLevel < FeatureLevels.Known)
        {
            world.Trace.Line($"{node.Name}", "is rolled back");
            node.Crash();
            Old.Add(node.Name);
            node.Start();
            world.Time.After(random.UpTo(2 * LevelDelay), UpgradeNext);
        }
    }
}
