using System.Collections.Immutable;
using ShardedKv.Core.Configurations;
using ShardedKv.Engine.Drivers;
using ShardedKv.Simulation.Checks;

namespace ShardedKv.Simulation.Nodes;

/// <summary>What nodes say of their disks, every few ticks; between two words it is old. Nobody hears those that are down or stand still.</summary>
internal sealed class DiskNews(World world)
{
    private readonly LeaderDiskCheck _check = new(world);
    private bool _isOver;

    public ImmutableDictionary<NodeName, DiskReport> Reports { get; private set; } = ImmutableDictionary<NodeName, DiskReport>.Empty;

    public void Begin()
    {
        world.Time.Every(5 * world.Scenario.Tick, Tell);
        world.Time.Every(world.Scenario.Tick, () =>
        {
            _check.LookForTransfers();
            return !_isOver;
        });
    }

    /// <summary>All disks are well, and stay so.</summary>
    public void End()
    {
        _isOver = true;
        Reports = Reports.Clear();
    }

    private bool Tell()
    {
        if (_isOver)
        {
            return false;
        }

        foreach (var node in world.Nodes)
        {
            Reports = node is { IsUp: true, IsPaused: false } ? Reports.SetItem(node.Name, node.DiskReport) : Reports.Remove(node.Name);
        }

        _check.Look();
        return true;
    }
}
