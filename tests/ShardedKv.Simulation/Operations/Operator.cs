using ShardedKv.Raft;
using ShardedKv.Simulation.Nodes;
using ShardedKv.Simulation.Time;

namespace ShardedKv.Simulation.Operations;

/// <summary>Tends all groups for as long as the world lives, and has wishes of its own while it is young.</summary>
internal sealed class Operator
{
    private static readonly TimeSpan TendPause = TimeSpan.FromMilliseconds(300);

    private readonly World _world;
    private readonly SeededRandom _random;
    private readonly Dictionary<GroupId, GroupKeeper> _keepers = [];

    public Operator(World world)
    {
        _world = world;
        _random = world.Source("operator");
    }

    /// <summary>One for each group that exists now.</summary>
    public IReadOnlyList<GroupKeeper> Keepers => [.. _world.Groups.Select(KeeperOf)];

    /// <summary>Whether the node can lose its disk without taking anything acknowledged with it.</summary>
    public bool BearsLossOf(SimulatedNode node) =>
        _world.Checks.AreOn && _world.Cluster?.BearsLoss != false && Keepers.All(keeper => keeper.BearsLossOf(node));

    /// <summary>
    /// Whether enough other nodes live and stay. One more than a group's replicas is needed, because a node cannot get
    /// a new replica of a group while its old one is still leaving.
    /// </summary>
    public bool CanSpare(SimulatedNode node)
    {
        var staying = _world.Meta.VotingNodes.Keys.Except(_world.Meta.Draining()).Select(_world.NodeOf);
        return staying.Count(other => other != node && !other.IsGone) > _world.Scenario.Replicas;
    }

    public void Begin()
    {
        _world.Time.Every(TendPause, Tend);
        if (!_world.Scenario.Operations.IsEmpty)
        {
            _world.Time.After(_random.UpTo(_world.Scenario.OperationPause), Wish);
        }
    }

    private GroupKeeper KeeperOf(GroupId group) => _keepers.TryGetValue(group, out var keeper)
        ? keeper
        : _keepers[group] = new GroupKeeper(_world, group, _random);

    private bool Tend()
    {
        foreach (var keeper in _world.Checks.AreOn ? Keepers : [])
        {
            keeper.Tend();
        }

        return true;
    }

    private void Wish()
    {
        if (_world.TakesLoad && _world.Checks.AreOn)
        {
            _random.Pick(Keepers).Wish(_random.Pick(_world.Scenario.Operations));
            _world.Time.After(_random.UpTo(_world.Scenario.OperationPause), Wish);
        }
    }
}
