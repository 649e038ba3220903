using ShardedKv.Core.Configurations;

namespace ShardedKv.Actors.Peers;

/// <summary>What a node says of itself to its peers.</summary>
/// <param name="Cluster">Null while the node belongs to no cluster.</param>
internal sealed record PeerIdentity(
    NodeName Node, IncarnationId Incarnation, ClusterId? Cluster, string Address, string HttpAddress)
{
    /// <summary>As in <see cref="NodeRecord.Zone"/>.</summary>
    public string Zone { get; init; } = "";

    /// <summary>As in <see cref="NodeRecord.LinkAddress"/>; empty: only Akka.Remote reaches it.</summary>
    public string LinkAddress { get; init; } = "";

    /// <summary>As in <see cref="NodeRecord.IsReadOnly"/>.</summary>
    public bool IsReadOnly { get; init; }

    /// <summary>As in <see cref="NodeRecord.IsTemporary"/>. Peers are not told.</summary>
    public bool IsTemporary { get; init; }

    /// <summary>The sender is a client: it asks, and holds nothing.</summary>
    public bool IsClient { get; init; }

    /// <summary>As <see cref="Engine.Bootstrap.ClusterCall.YieldedTo"/>. Earlier releases know no other stop.</summary>
    public ClusterId? YieldedTo { get; init; }

    /// <summary>As <see cref="Core.Bootstrap.NodeHello.RestoresOnStart"/>.</summary>
    public bool RestoresOnStart { get; init; }

    /// <summary>The node's record as g0 keeps it.</summary>
    public NodeRecord Record() => new(Node, Incarnation, Address, HttpAddress)
    {
        Zone = Zone,
        LinkAddress = LinkAddress,
        IsReadOnly = IsReadOnly,
        IsTemporary = IsTemporary,
    };
}
