using System.Collections.Immutable;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Meta;
using ShardedKv.Engine.Recoveries;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Meta;

/// <summary>Gives every group one replica on each read-only node.</summary>
/// <remarks>This follows from the nodes and the groups alone, so the meta group does it with every command. If the
/// controller placed these replicas step by step, an absent read-only node could keep its other steps waiting.
/// </remarks>
internal static class ReadOnlyReplicas
{
    /// <summary>The read-only nodes of one cluster. Every leader sends every write to each of them.</summary>
    public const int NodesMax = 16;

    /// <returns>The same object if every replica is in place.</returns>
    public static MetaState Place(MetaState state)
    {
        var draining = state.Draining();
        var nodes = state.Nodes.Values.Where(node => node.IsReadOnly && !draining.Contains(node.Name)).ToList();
        nodes.RemoveAll(node => node.Incarnation == RecoveryRecord.NoDirectory);
        foreach (var placement in state.Placements.Values)
        {
            if (nodes.Count > 0 || !placement.ReadOnly.IsEmpty)
            {
                state = Place(state, placement, nodes);
            }
        }

        return state;
    }

    private static MetaState Place(MetaState state, Placement placement, List<NodeRecord> nodes)
    {
        var kept = placement.ReadOnly.RemoveAll(replica => !nodes.Exists(node => IsOn(replica, node)));

        // A node hosts one replica of a group. After a recovery, that may be one which is handing over to a voter.
        var taken = kept.AddRange(placement.Replicas);
        ImmutableArray<ReplicaPlacement> added =
        [
            .. nodes.Where(node => !taken.Any(replica => IsOn(replica, node))).Select((node, index) =>
                new ReplicaPlacement(new ReplicaId(state.NextReplica + index), node.Name, node.Incarnation)),
        ];
        if (added.IsEmpty && kept.Length == placement.ReadOnly.Length)
        {
            return state;
        }

        var changed = placement.Next(placement.Replicas) with { ReadOnly = kept.AddRange(added) };
        return state with
        {
            Placements = state.Placements.SetItem(placement.Group, changed),
            NextReplica = state.NextReplica + added.Length,
        };
    }

    private static bool IsOn(ReplicaPlacement replica, NodeRecord node) =>
        replica.Node == node.Name && replica.Incarnation == node.Incarnation;
}
