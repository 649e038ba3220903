using ShardedKv.Core.Configurations;
using ShardedKv.Engine.Histories;

namespace ShardedKv.Engine.Bootstrap;

/// <summary>A member of a cluster tries to connect to the node that it expects at this node's address.</summary>
/// <param name="Callee">The name that it expects. Null if it runs an earlier release, which does not say.</param>
internal sealed record ClusterCall(NodeName From, ClusterId Cluster, NodeName? Callee)
{
    /// <summary>The caller's data directory.</summary>
    public IncarnationId Incarnation { get; init; }

    /// <summary>Null if the caller runs an earlier release.</summary>
    public HistoryReport? History { get; init; }

    /// <summary>The cluster for which the caller's has stopped; null if there is none.</summary>
    public ClusterId? YieldedTo { get; init; }

    public bool IsStopped => YieldedTo is not null || History is { IsStopped: true };

    /// <summary>What the caller says of its history. An earlier release is taken for one that fits every history of
    /// its cluster.</summary>
    public HistoryReport Report => History ?? new(new History(Cluster.Value))
    {
        Node = From.Value,
        TimeOfDay = ObjectedAt,
        HasMajority = Leads || ObjectedAt is not null,
        IsBlank = true,
        Choice = YieldedTo is { } to
            ? new(new(new History(to.Value)) { HasMajority = true }, IsStopped: true, IsAutomatic: true, Number: 0)
            : null,
    };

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
