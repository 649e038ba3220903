using System.Collections.Immutable;
using ShardedKv.Core.Configurations;
using ShardedKv.Engine.Recoveries;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Meta;

/// <summary>Gives every group one replica on each read-only node, and removes the standbys that are of no more
/// use.</summary>
/// <remarks>This follows from the nodes and the groups alone, so the meta group does it with every command. If the
/// controller placed these replicas step by step, an absent read-only node could keep its other steps waiting.
/// </remarks>
internal static class ReadOnlyReplicas
{
    /// <summary>The most read-only nodes in one cluster. Every leader sends every write to each of them.</summary>
    public const int NodesMax = 16;

    /// <summary>Updates the learners of all placements. It returns the same object if nothing has to change.</summary>
    public static MetaState Place(MetaState state)
    {
        var draining = state.Draining();
        var nodes = state.Nodes.Values
            .Where(node => !draining.Contains(node.Name) && node.Incarnation != RecoveryRecord.NoDirectory)
            .ToLookup(node => node.IsReadOnly);
        foreach (var placement in state.Placements.Values)
        {
            if (nodes[true].Any() || !placement.ReadOnly.IsEmpty)
            {
                var needsStandbys = placement.Staying.Count() < GroupSizes.TolerantMin;
                state = Place(state, placement, nodes[true], needsStandbys ? nodes[false] : []);
            }
        }

        return state;
    }

    /// <summary>Updates the learners of one placement.</summary>
    /// <param name="nodes">The read-only nodes that stay.</param>
    /// <param name="ofStandbys">The nodes that may keep their standbys.</param>
    private static MetaState Place(
        MetaState state, Placement placement, IEnumerable<NodeRecord> nodes, IEnumerable<NodeRecord> ofStandbys)
    {
        var kept = placement.ReadOnly.RemoveAll(
            replica => !(replica.IsStandby ? ofStandbys : nodes).Any(node => IsOn(replica, node)));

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
