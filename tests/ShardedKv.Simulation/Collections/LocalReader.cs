using ShardedKv.Core.Collections;
using ShardedKv.Engine.Collections;
using ShardedKv.Raft;
using ShardedKv.Simulation.Nodes;
using ShardedKv.Simulation.Reports;
using ShardedKv.Simulation.Time;

namespace ShardedKv.Simulation.Collections;

/// <summary>Does what a node with a replica of every group does for its own callers' lookups.</summary>
internal sealed class LocalReader(World world)
{
    private readonly SeededRandom _random = world.Source("local lookups");
    private readonly Dictionary<SimulatedNode, LookupRounds<Waiting>> _rounds = [];

    /// <param name="found">Not called if the node would leave the lookup to its region.</param>
    public void LookUp(Lookup lookup, Action<LookedUp> found)
    {
        // Most callers are at one node, so that they meet each other's rounds.
        var node = _random.Chance(60) ? world.Nodes[0] : _random.Pick(world.Nodes);
        (_rounds.GetValueOrDefault(node) ?? (_rounds[node] = new())).Add(new(lookup, found));
        Begin(node);
    }

    private MonotonicTime Now => new((long)world.Time.Now.TotalMilliseconds);

    private void Begin(SimulatedNode node)
    {
        var rounds = _rounds[node];
        if (node is not { IsUp: true, IsPaused: false, Meta: { Configurations: [.., var configuration] } meta }
            || rounds.Begin(configuration, Now, out _) is not { } round)
        {
            return;
        }

        var replicas = Array.ConvertAll(round.Groups, node.Find);
        var question = new LookupQuestion(Refused, () =>
        {
            if (rounds.Confirm(round, Now))
            {
                world.Time.After(_random.UpTo(TimeSpan.FromMilliseconds(20)), Read);
            }
        });
        if (replicas.Contains(null))
        {
            Refused();
            return;
        }

        Array.ForEach(replicas, replica => replica!.Confirm(question));

        void Refused()
        {
            if (rounds.Refuse(round) && rounds.Retire(round))
            {
                Begin(node);
            }
        }

        void Read()
        {
            foreach (var (lookup, found) in Array.Exists(replicas, replica => replica!.IsOver) ? [] : round.Lookups)
            {
                IndexSource[] sources =
                    [.. replicas.Select(replica => replica!.Machine.IndexSourceAt(replica.Disk.Store))];
                var local = new LocalLookups(sources, configuration, meta.Limits.Hashing);
                if (local.Read(lookup, _random.Pick([2, 40, LookupScope.UsualWorkMax]), out _) is { } page)
                {
                    world.Trace.Line(
                        "collection", $"reads {MessageText.Of(page)} for {MessageText.Of(lookup)} at {node.Name}");
                    found(page);
                }
            }

            if (rounds.Retire(round))
            {
                Begin(node);
            }
        }
    }

    private sealed record Waiting(Lookup Lookup, Action<LookedUp> Found);
}
