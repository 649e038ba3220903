using System.Collections.Immutable;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Raft;
using ShardedKv.Simulation.Time;
using ShardedKv.Simulation.Nodes;

namespace ShardedKv.Simulation.Clients;

/// <summary>Clients that send four fifths of their requests to the shards that one node leads at first. The nodes
/// count the answers as the product does, and report them to the controller.</summary>
internal sealed class SkewedLoad(World world, SeededRandom random)
{
    public const int RequestsPerSecond = 100;

    private const int HotPercent = 80;
    private const int Keys = 2_000;

    private static readonly TimeSpan Window = TimeSpan.FromSeconds(5);

    private readonly Queue<(TimeSpan At, int Node, ShardId Shard)> _answered = [];

    /// <summary>What the balancer has said, and when.</summary>
    public List<(TimeSpan At, string Reason)> Moves { get; } = [];

    public void Begin()
    {
        var busy = LeaderOf(world.Meta.LastConfiguration().Shards[0].Shard);
        var keys = Enumerable.Range(0, Keys).Select(number => Key.FromText($"skew/{number}"))
            .ToLookup(key => LeaderOf(ShardOf(key)) == busy);
        Key[] hot = [.. keys[true]], cold = [.. keys[false]];
        world.Time.Every(TimeSpan.FromSeconds(1.0 / RequestsPerSecond), () =>
        {
            Ask(random.Pick(random.Chance(HotPercent) ? hot : cold));
            return world.TakesLoad;
        });
    }

    public ImmutableArray<KeyValuePair<ShardId, double>> RatesAt(SimulatedNode node) =>
    [
        .. Recent().Where(answer => answer.Node == node.Number).CountBy(answer => answer.Shard)
            .Select(shard => KeyValuePair.Create(shard.Key, shard.Value / Window.TotalSeconds)),
    ];

    /// <summary>The largest share of the last seconds' requests that are for shards which one node leads now.</summary>
    public double BusiestShare() => Recent().CountBy(answer => LeaderOf(answer.Shard) ?? default)
        .Max(node => node.Value) / (double)_answered.Count;

    private Queue<(TimeSpan At, int Node, ShardId Shard)> Recent()
    {
        while (_answered.TryPeek(out var oldest) && world.Time.Now - oldest.At > Window)
        {
            _answered.Dequeue();
        }

        return _answered;
    }

    private void Ask(Key key)
    {
        KvRequest request = random.Chance(10) ? new Put(key, "value"u8.ToArray()) : new Get(key);
        var node = random.Next(world.Nodes.Count);
        var call = new ClientCall(
            new Call(0, request, 0, world.Time.Now), _ => _answered.Enqueue((world.Time.Now, node, ShardOf(key))));
        random.Pick(world.Regions).Accept(call, world.Scenario.Load.Deadline);
    }

    private ShardId ShardOf(Key key) => world.Meta.LastConfiguration().Find(key.RoutingKey)!.Shard;

    private NodeName? LeaderOf(ShardId shard)
    {
        var group = world.Meta.LastConfiguration().Shards.First(assignment => assignment.Shard == shard).Group;
        return world.Nodes.FirstOrDefault(node => node.Cluster?.Replicas.Find(group)?.Leads == true)?.Name;
    }
}
