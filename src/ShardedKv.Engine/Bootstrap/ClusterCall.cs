using ShardedKv.Core.Configurations;

namespace ShardedKv.Engine.Bootstrap;

/// <summary>A member of a cluster tries to connect to the node that it expects at this node's address.</summary>
/// <param name="Callee">The name that it expects. Null if it runs an earlier release, which does not say.</param>
internal sealed record ClusterCall(NodeName From, ClusterId Cluster, NodeName? Callee)
{
    /// <summary>Where the caller's cluster has known the callee as a member. Empty if only settings name it.</summary>
    public string CalleeAddress { get; init; } = "";

    /// <summary>The caller leads a group, so its cluster is more than a leftover node.</summary>
    public bool Leads { get; init; }

    /// <summary>Null except in an objection, which answers a call that <see cref="MistakesForItsOwn"/>. It is then
    /// the caller's time, in milliseconds since 1970.</summary>
    public long? ObjectedAt { get; init; }

    /// <summary>The caller's cluster has known a member with this node's name and address, but the node belongs to
    /// an older cluster. That happens when the original disk of an accidental founder has come back.</summary>
    public bool MistakesForItsOwn(NodeRecord node, ClusterId cluster) =>
        Callee == node.Name && CalleeAddress == node.Address && ClusterAges.IsOlder(cluster, than: Cluster);
}
