using ShardedKv.Core.Configurations;
using ShardedKv.Core.Requests;

namespace ShardedKv.Engine.Meta;

/// <summary>Decides whether a node has to register with the meta group (g0), and whether it may.</summary>
internal static class Registration
{
    /// <summary>Whether g0's record of the node is missing or outdated, for example in its incarnation or
    /// addresses.</summary>
    public static bool IsDue(MetaState state, NodeRecord node) =>
        !state.Nodes.TryGetValue(node.Name, out var known) || known != AsKept(state, node);

    /// <summary>Returns the record as g0 stores it. Fields that the cluster's feature level does not support are
    /// cleared, and a node that a recovery has promoted is neither read-only nor temporary.</summary>
    public static NodeRecord AsKept(MetaState state, NodeRecord node) => node with
    {
        Zone = state.FeatureLevel < FeatureLevels.HandOff ? "" : node.Zone,
        LinkAddress = state.FeatureLevel < FeatureLevels.LinkAddresses ? "" : node.LinkAddress,
        IsReadOnly = node.IsReadOnly && !IsPromoted(state, node),
        IsTemporary = node.IsTemporary && !IsPromoted(state, node),
    };

    /// <summary>Whether a recovery has made this data directory a voter, whatever the node's settings say.</summary>
    internal static bool IsPromoted(MetaState state, NodeRecord node) => state.Recovery?.HasPromoted(node) == true;

    /// <summary>Whether the node was drained while it had its present data directory.</summary>
    public static bool IsDrained(MetaState state, NodeRecord node) =>
        state.Drained.Contains(new DrainedNode(node.Name, node.Incarnation));

    /// <summary>Returns why g0 refuses to register the node, or null if it accepts it.</summary>
    /// <remarks>A node that has lost its data directory has forgotten its votes and the entries that it acknowledged,
    /// so it could vote twice if it resumed its old replicas. It is accepted as a new node only at feature levels that
    /// can replace those replicas.</remarks>
    public static string? Refusal(MetaState state, NodeRecord node)
    {
        if (IsDrained(state, node))
        {
            return $"{node.Name} was drained and holds nothing; stop it; it can join again with an empty data directory";
        }

        if (state.Recovery?.Bars(node.Name, node.Incarnation) == true)
        {
            return $"the cluster was recovered without this data directory of {node.Name}, which counted as lost; "
                + "stop the node; it can join again with an empty data directory";
        }

        if (node.IsReadOnly && ReadOnlyRefusal(state, node) is { } refusal)
        {
            return refusal;
        }

        return ReplicaOfOtherIncarnation(state, node) is { } stranger
            ? $"{node.Name} holds replicas as incarnation {stranger.Incarnation} and comes as {node.Incarnation}"
            : null;
    }

    /// <summary>Returns why the node cannot be a read-only node of this cluster, or null if it can.</summary>
    internal static string? ReadOnlyRefusal(MetaState state, NodeRecord node)
    {
        if (state.FeatureLevel < FeatureLevels.ReadOnlyNodes)
        {
            return $"the cluster is at feature level {state.FeatureLevel}, and read-only nodes need level "
                + $"{FeatureLevels.ReadOnlyNodes}: {FeatureLevels.Remedy}";
        }

        if (IsPromoted(state, node))
        {
            return null;
        }

        var votes = state.Placements.Values.SelectMany(placement => placement.Replicas)
            .Any(replica => replica.Node == node.Name && replica.Incarnation == node.Incarnation);

        // After a recovery, a read-only node leads a group until a voter has copied it.
        if (votes && !state.IsReadOnly(node.Name))
        {
            return $"{node.Name} holds replicas that vote; to make it read-only, drain it and start it again with an "
                + "empty data directory";
        }

        var others = state.Nodes.Values.Count(other => other.IsReadOnly && other.Name != node.Name);
        return others >= ReadOnlyReplicas.NodesMax
            ? $"the cluster has {ReadOnlyReplicas.NodesMax} read-only nodes, which is the limit; drain one first"
            : null;
    }

    /// <summary>Finds a replica of another incarnation of this node, if the feature level cannot replace replicas
    /// yet.</summary>
    private static ReplicaPlacement? ReplicaOfOtherIncarnation(MetaState state, NodeRecord node) =>
        state.FeatureLevel >= FeatureLevels.Members
            ? null
            : state.Placements.Values
                .SelectMany(placement => placement.Replicas)
                .FirstOrDefault(replica => replica.Node == node.Name && replica.Incarnation != node.Incarnation);
}
