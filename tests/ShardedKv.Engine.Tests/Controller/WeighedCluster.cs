using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Engine.Balancing;
using ShardedKv.Engine.Meta;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Tests.Controller;

/// <summary>A cluster that consists only of weights, and does at once what its balancer says.</summary>
internal sealed class WeighedCluster
{
    public static readonly BalanceSettings Settings = new(0.25, TimeSpan.FromSeconds(30), 500, 1L << 30);

    private readonly NodeName[][] _nodes;
    private readonly NodeName[] _leaders;
    private readonly int[] _groupOf;
    private long _now;

    public WeighedCluster(int nodes, int groups, int shards, bool movesLeaders = true)
    {
        Balancer = new Balancer(Settings, movesLeaders);
        _nodes = [.. Enumerable.Range(0, groups).Select(group =>
            Enumerable.Range(group, 3).Select(node => new NodeName($"n{node % nodes}")).ToArray())];
        _leaders = [.. _nodes.Select(members => members[0])];
        _groupOf = [.. Enumerable.Range(0, shards).Select(shard => shard % groups)];
    }

    public Balancer Balancer { get; }

    public Func<int, double> Rate { get; set; } = _ => 0;

    public Func<int, long> Bytes { get; set; } = _ => 0;

    public HashSet<ShardId> Pinned { get; } = [];

    public ClusterWeights Weights => new([.. _nodes.Select((members, group) => new GroupWeight(
        new GroupId(group),
        _leaders[group],
        [.. members],
        [.. members.Where(node => node != _leaders[group])
            .Select(node => new ReplicaPlacement(default, node, default))],
        [.. Enumerable.Range(0, _groupOf.Length).Where(shard => _groupOf[shard] == group)
            .Select(shard => new ShardWeight(new ShardId(shard), Rate(shard), Bytes(shard)))]))]);

    /// <summary>Asks the balancer every three seconds.</summary>
    public List<BalanceMove> Pass(int seconds)
    {
        var moves = new List<BalanceMove>();
        for (var end = _now + (1_000 * seconds); _now < end; _now += 3_000)
        {
            if (Balancer.Next(new MonotonicTime(_now), Weights, Pinned) is { } move)
            {
                CarryOut(move);
                moves.Add(move);
            }
        }

        return moves;
    }

    private void CarryOut(BalanceMove move)
    {
        if (move is BalanceMove.OfLeader leader)
        {
            _leaders[leader.Group.Group.Value] = leader.To.Node;
        }
        else if (move is BalanceMove.OfShards shards)
        {
            shards.Shards.ToList().ForEach(shard => _groupOf[shard.Value] = shards.To.Value);
        }
    }
}
