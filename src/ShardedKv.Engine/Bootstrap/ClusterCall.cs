using ShardedKv.Core.Configurations;
using ShardedKv.Engine.Histories;

namespace ShardedKv.Engine.Bootstrap;

/// <summary>
/// Describes a hello from a cluster member (the caller) that tries to connect to the node that it expects at this
/// node's address (the callee).
/// </summary>
/// <param name="Callee">The node name that the caller expects. Null if the hello does not say.</param>
internal sealed record ClusterCall(NodeName From, ClusterId Cluster, NodeName? Callee)
{
    /// <summary>The ID of the caller's data directory.</summary>
    public DirectoryId Incarnation { get; init; }

    /// <summary>The caller's report of its history. Null if the hello has none.</summary>
    public HistoryReport? History { get; init; }

    public bool IsStopped => History is { IsStopped: true };

    /// <summary>The caller's history, or a blank report, which matches every history of its cluster.</summary>
    public HistoryReport Report => History ?? new(new History(Cluster.Value))
    {
        Node = From.Value,
        TimeOfDay = ObjectedAt,
        HasMajority = Leads || ObjectedAt is not null,
        IsBlank = true,
    };

    /// <summary>
    /// The address at which the caller's cluster has known the callee as a member. Empty if the caller knows the callee
    /// only from its settings.
    /// </summary>
    public string CalleeAddress { get; init; } = "";

    /// <summary>True if the caller leads a group, which shows that its cluster is more than a leftover node.</summary>
    public bool Leads { get; init; }

    /// <summary>
    /// The caller's time in milliseconds since 1970 if this hello is an objection, and otherwise null. An objection
    /// answers a hello for which <see cref="MistakesForItsOwn"/> is true.
    /// </summary>
    public long? ObjectedAt { get; init; }

    /// <summary>
    /// Returns whether the caller's cluster had a member with this node's name and address, although the node belongs
    /// to an older cluster. That happens when a node with an empty disk created a cluster by accident, and then got its
    /// original disk back.
    /// </summary>
    public bool MistakesForItsOwn(NodeRecord node, ClusterId cluster) =>
        Callee == node.Name && CalleeAddress == node.Address && ClusterAges.IsOlder(cluster, than: Cluster);
}
