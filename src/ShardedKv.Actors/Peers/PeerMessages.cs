using System.Collections.Immutable;
using Akka.Actor;
using Akka.Event;
using ShardedKv.Actors.Traces;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Bootstrap;
using ShardedKv.Engine.Drivers;
using ShardedKv.Engine.Replicas;
using ShardedKv.Engine.Routing;
using ShardedKv.Raft;
using ShardedKv.Raft.Messages;

namespace ShardedKv.Actors.Peers;

/// <summary>
/// Asks a link to send a Raft message to a replica on the peer. It may be dropped, since Raft retries.
/// </summary>
internal sealed record SendRaft(GroupId Group, Message Message) : IDeadLetterSuppression
{
    /// <summary>The entries of the message that are being traced.</summary>
    public ImmutableArray<TracedEntry> Traced { get; init; } = [];
}

/// <summary>
/// Asks a link or a replica to pass a request to a group's replica. The answer comes in a <see cref="Replies"/>, unless
/// the peer is lost.
/// </summary>
internal sealed record SendRequest(GroupId Group, ReplicaRequest Request);

/// <summary>An encoded request for a replica, with the number that matches it to its reply.</summary>
/// <param name="Body">A stamped command, or with <paramref name="IsRead"/> an encoded read.</param>
internal readonly record struct ReplicaRequest(Correlation Correlation, bool IsRead, ReadOnlyMemory<byte> Body)
{
    /// <summary>The parent span for tracing (<see cref="Spans"/>), or null if the request is not traced.</summary>
    public string? Parent { get; init; }

    /// <summary>For a read: the term of the group's replica on the sending node, taken after the read began. Null if
    /// that node has none. It can save the leader a round (<see cref="SharedRounds{TRead}"/>).</summary>
    public TermCheck? SenderTerm { get; init; }

    /// <summary>Whether it may use the reserve of a link whose queue is full. This is not sent.</summary>
    public bool IsUrgent { get; init; }
}

/// <summary>Gives a replica the requests that arrived together, and the actor that gets their replies.</summary>
internal sealed record Requests(IActorRef Origin, IReadOnlyList<ReplicaRequest> Items) : IDeadLetterSuppression;

/// <summary>Returns replies to the actor that sent the requests, in no particular order.</summary>
internal sealed record Replies(IReadOnlyList<RequestReply> Items) : IDeadLetterSuppression;

/// <summary>A reply, with the number that matches it to its request.</summary>
internal readonly record struct RequestReply(Correlation Correlation, KvReply Reply);

/// <summary>Gives a replica the Raft messages that arrived in one batch, in order.</summary>
internal sealed record RaftMessages(IReadOnlyList<Message> Items) : IDeadLetterSuppression
{
    /// <summary>The entries of the messages that are being traced.</summary>
    public ImmutableArray<TracedEntry> Traced { get; init; } = [];
}

/// <summary>
/// Tells a link which process the cluster recognizes as the peer. The replicas of any other process are ignored.
/// </summary>
internal sealed record ExpectPeer(KnownPeer Known)
{
    /// <summary>The address of the peer's link listener, or empty if the cluster does not know it.</summary>
    public string LinkAddress { get; init; } = "";

    /// <summary>The peer's address in the meta group's state, or empty until that state is known.</summary>
    public string Address { get; init; } = "";
}

/// <summary>
/// Tells the node actor that another process runs under this node's name, and that <paramref name="Peer"/> has accepted
/// that process.
/// </summary>
internal sealed record NameTaken(NameClaim First, NodeName Peer);

/// <summary>Tells a link this node's new identity.</summary>
internal sealed record IdentityIs(PeerIdentity Identity);

/// <summary>Tells a link the state of this node's disk. The link reports a change to the peer at once.</summary>
internal sealed record DiskIs(DiskReport Disk) : IDeadLetterSuppression;

/// <summary>Tells a link which groups this node leads. The link reports a change to the peer at once.</summary>
internal sealed record LeadsAre(ImmutableArray<GroupLeader> Leads) : IDeadLetterSuppression;

/// <summary>
/// Tells the node actor and the region that the link to a peer is down. The region also gets it when the link switches
/// to relays, so that it retries its requests.
/// </summary>
internal sealed record PeerLost(NodeName Node) : IDeadLetterSuppression;
