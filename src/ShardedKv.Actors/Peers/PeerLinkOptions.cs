using Akka.Actor;
using ShardedKv.Actors.Links;
using ShardedKv.Actors.Memory;
using ShardedKv.Actors.Messages;
using ShardedKv.Actors.Settings;
using ShardedKv.Core.Configurations;
using ShardedKv.Engine.Histories;

namespace ShardedKv.Actors.Peers;

/// <param name="Self">What this node says of itself.</param>
/// <param name="Peer">The node at the other end.</param>
/// <param name="PeerRoot">Full path of the peer's node actor.</param>
/// <param name="Link">Names this start of this end; random, not 0.</param>
/// <param name="Region">Takes answers and refusals.</param>
/// <param name="Clock">Monotonic milliseconds; from any thread.</param>
internal sealed record PeerLinkOptions(
    PeerIdentity Self, NodeName Peer, string PeerRoot, ulong Link, IActorRef Region, PeerSettings Settings, Func<long> Clock)
{
    /// <summary>Null: this node has no links of its own, and speaks through Akka.Remote.</summary>
    public ILinkTransport? Links { get; init; }

    /// <summary>Where the peer's links listen; empty: the peer is asked for it through Akka.Remote. It may be a guess.</summary>
    public string LinkAddress { get; init; } = "";

    /// <summary>The node's account for large replies.</summary>
    public RepliesInTransit Replies { get; init; } = NodeMemory.Default().Replies;

    /// <summary>The node's map, in which the link keeps its own state and its peer's report.</summary>
    public SharedLinkMap Network { get; init; } = new(Self.Node);

    /// <summary>The node's link to another peer, or null; from any thread.</summary>
    public Func<NodeName, IActorRef?> LinkTo { get; init; } = _ => null;

    /// <summary>The node's history as it is now; from any thread. Null on a client node.</summary>
    public Func<HistoryView>? History { get; init; }

    /// <summary>Null on a client node.</summary>
    public ISharedReads? Reads { get; init; }

    /// <summary>Gets the messages about membership leases.</summary>
    public IActorRef? Failover { get; init; }

    /// <summary>The peer takes no links: it connects by itself.</summary>
    public bool IsClient { get; init; }

    /// <summary>Has remoting drop what connects it with the peer, and connect again.</summary>
    public Action Reconnect { get; init; } = () => { };
}
