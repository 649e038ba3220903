using System.Collections.Immutable;
using ShardedKv.Engine.Bootstrap;
using ShardedKv.Engine.Drivers;
using ShardedKv.Engine.Routing;

namespace ShardedKv.Actors.Peers;

/// <summary>Tells the node actor that a link has accepted a hello from its peer.</summary>
internal sealed record PeerSeen(PeerIdentity Peer)
{
    /// <summary>
    /// The same hello as a <see cref="ClusterCall"/>, or null unless the peer is a node of a cluster.
    /// </summary>
    public ClusterCall? Call { get; init; }

    public DiskReport Disk { get; init; } = DiskReport.Fine;

    /// <summary>The groups that the peer leads. It is empty unless the peer is fully trusted.</summary>
    public ImmutableArray<GroupLeader> Leads { get; init; } = [];

    /// <summary>
    /// Why the peer's traffic falls back to Akka.Remote. Null if it does not, or if the peer has no link listener.
    /// </summary>
    public string? FallbackReason { get; init; }
}

/// <summary>Tells the node actor that a link has rejected a hello from a node of another history.</summary>
internal sealed record PeerRefused(PeerWire.Hello Hello);
