using ShardedKv.Core.Configurations;

namespace ShardedKv.Actors.Peers;

/// <summary>Describes a node to its peers. It is part of every hello.</summary>
/// <param name="Cluster">Null while the node belongs to no cluster.</param>
internal sealed record PeerIdentity(
    NodeName Node, DirectoryId Incarnation, ClusterId? Cluster, string Address, string HttpAddress)
{
    /// <summary>The value of <see cref="NodeRecord.Zone"/>.</summary>
    public string Zone { get; init; } = "";

    /// <summary>
    /// The value of <see cref="NodeRecord.LinkAddress"/>. It is empty if only Akka.Remote reaches the node.
    /// </summary>
    public string LinkAddress { get; init; } = "";

    /// <summary>The value of <see cref="NodeRecord.IsReadOnly"/>.</summary>
    public bool IsReadOnly { get; init; }

    /// <summary>The value of <see cref="NodeRecord.IsTemporary"/>. It is not sent to peers.</summary>
    public bool IsTemporary { get; init; }

    /// <summary>Whether the sender is a client node, which sends requests but holds no data.</summary>
    public bool IsClient { get; init; }

    /// <summary>The value of <see cref="Engine.Bootstrap.NodeHello.RestoresOnStart"/>.</summary>
    public bool RestoresOnStart { get; init; }

    /// <summary>Returns the node's record in the form that the meta group stores.</summary>
    public NodeRecord Record() => new(Node, Incarnation, Address, HttpAddress)
    {
        Zone = Zone,
        LinkAddress = LinkAddress,
        IsReadOnly = IsReadOnly,
        IsTemporary = IsTemporary,
    };
}
