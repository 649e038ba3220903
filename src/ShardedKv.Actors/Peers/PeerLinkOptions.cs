using Akka.Actor;
using ShardedKv.Actors.Links;
using ShardedKv.Actors.Memory;
using ShardedKv.Actors.Messages;
using ShardedKv.Actors.Settings;
using ShardedKv.Core.Configurations;
using ShardedKv.Engine.Histories;

namespace ShardedKv.Actors.Peers;

/// <summary>Holds the settings and dependencies of one <see cref="PeerLink"/>.</summary>
/// <param name="Self">This node's identity.</param>
/// <param name="Peer">The node at the other end.</param>
/// <param name="PeerRoot">The full path of the peer's node actor.</param>
/// <param name="Link">The link ID, which identifies this instance of this end. It is random and not 0.</param>
/// <param name="Region">Gets the replies to this node's requests, including the link's own refusals.</param>
/// <param name="Clock">Returns monotonic milliseconds. It must be thread-safe.</param>
internal sealed record PeerLinkOptions(
    PeerIdentity Self, NodeName Peer, string PeerRoot, ulong Link, IActorRef Region,
    PeerSettings Settings, Func<long> Clock)
{
    /// <summary>The transport for connections, or null if this node uses only Akka.Remote.</summary>
    public ILinkTransport? Links { get; init; }

    /// <summary>
    /// The address of the peer's link listener, which may be a guess. If it is empty, the link asks the peer for it
    /// through Akka.Remote.
    /// </summary>
    public string LinkAddress { get; init; } = "";

    /// <summary>The node's memory budget for large replies.</summary>
    public RepliesInTransit Replies { get; init; } = NodeMemory.Default().Replies;

    /// <summary>The node's map, in which the link keeps its own state and its peer's report.</summary>
    public SharedLinkMap Network { get; init; } = new(Self.Node);

    /// <summary>Returns the node's link to another peer, or null if it has none. It must be thread-safe.</summary>
    public Func<NodeName, IActorRef?> LinkTo { get; init; } = _ => null;

    /// <summary>Returns the node's current history, and must be thread-safe. It is null on a client node.</summary>
    public Func<HistoryView>? History { get; init; }

    /// <summary>Handles linearizable gets without their replica's actor. It is null on a client node.</summary>
    public ISharedReads? Reads { get; init; }

    /// <summary>Gets the messages about membership leases.</summary>
    public IActorRef? Failover { get; init; }

    /// <summary>Whether the peer is a client node. It accepts no connections, and always dials this node.</summary>
    public bool IsClient { get; init; }

    /// <summary>Makes Akka.Remote drop its connection to the peer and connect again.</summary>
    public Action Reconnect { get; init; } = () => { };
}
