using ShardedKv.Core.Configurations;
using ShardedKv.Core.Groups;
using ShardedKv.Core.Meta;
using ShardedKv.Engine.Meta;

namespace ShardedKv.Core.Bootstrap;

/// <summary>What g0 knows of a node against what the node is.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class Registration
{
    /// <summary>g0 does not know the node as it is, with this incarnation and these addresses.</summary>
    public static bool IsDue(MetaState state, NodeRecord node) => !state.Nodes.TryGetValue(node.Name, out var known) || known != AsKept(state, node);

    /// <summary>Without what programs of the cluster's level do not keep.</summary>
    public static NodeRecord AsKept(MetaState state, NodeRecord node) => node with
    {
        Zone = state.FeatureLevel < FeatureLevels.HandOff ? "" : node.Zone,
        LinkAddress = state.FeatureLevel < FeatureLevels.LinkAddresses ? "" : node.LinkAddress,
        IsReadOnly = node.IsReadOnly && !IsPromoted(state, node),
        IsTemporary = node.IsTemporary && !IsPromoted(state, node),
    };

    /// <summary>A recovery has made this data directory a voter, whatever the node's settings say.</summary>
    internal static bool IsPromoted(MetaState state, NodeRecord node) => state.Recovery?.HasPromoted(node) == true;

    /// <summary>The node was drained with the data directory that it comes with, or still has.</summary>
    public static bool IsDrained(MetaState state, NodeRecord node) => state.Drained.Contains(new DrainedNode(node.Name, node.Incarnation));

    /// <returns>Why g0 does not take the node; null: it does. A node whose directory was lost has forgotten its votes and its acknowledged
    /// entries: in the place of the old one it could vote twice. It comes as a new node from the level on at which the old one's replicas are replaced.</returns>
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

        return Stranger(state, node) is { } stranger
            ? $"{node.Name} holds replicas as incarnation {stranger.Incarnation} and comes as {node.Incarnation}"
            : null;
    }

    /// <returns>Why the node cannot be a read-only node of this cluster; null if it can.</returns>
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

    private static ReplicaPlacement? Stranger(MetaState state, NodeRecord node) => state.FeatureLevel >= FeatureLevels.Members
        ? null
        : state.Placements.Values
            .SelectMany(placement => placement.Replicas)
            .FirstOrDefault(replica => replica.Node == node.Name && replica.Incarnation != node.Incarnation);
}
