using System.Collections.Immutable;
using ShardedKv.Core.Life;
using ShardedKv.Engine.Bootstrap;
using ShardedKv.Engine.Routing;

namespace ShardedKv.Actors.Peers;

/// <summary>To the node actor: the peer has said hello.</summary>
internal sealed record PeerSeen(PeerIdentity Peer)
{
    /// <summary>The same hello; null if the peer has no cluster.</summary>
    public ClusterCall? Call { get; init; }

    public DiskReport Disk { get; init; } = DiskReport.Fine;

    /// <summary>Groups that it leads.</summary>
    public ImmutableArray<GroupLeader> Leads { get; init; } = [];

    /// <summary>Why its traffic goes through Akka.Remote; null: it does not, or the peer has no links.</summary>
    public string? Detour { get; init; }
}

/// <summary>To the node actor: a node of another history has said hello, and the link has not let it in.</summary>
internal sealed record PeerRefused(PeerWire.Hello Hello);
