using System.Collections.Immutable;
using Akka.Actor;
using Akka.Event;
using ShardedKv.Actors.Traces;
using ShardedKv.Core.Bootstrap;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Life;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Routing;
using ShardedKv.Engine.Replicas;
using ShardedKv.Engine.Routing;
using ShardedKv.Raft;

namespace ShardedKv.Actors.Peers;

/// <summary>To a link: a Raft message for a replica on the peer. May be dropped; Raft sends again.</summary>
internal sealed record SendRaft(GroupId Group, Message Message) : IDeadLetterSuppression
{
    /// <summary>Of the message's entries, those whose way somebody follows.</summary>
    public ImmutableArray<TracedEntry> Traced { get; init; } = [];
}

/// <summary>To a link or a replica: a request for a group's replica there. Answered in a <see cref="Replies"/> in any case that is not a lost peer.</summary>
internal sealed record SendRequest(GroupId Group, ReplicaRequest Request);

/// <param name="Body">A stamped command, or with <paramref name="IsRead"/> an encoded read.</param>
internal readonly record struct ReplicaRequest(Correlation Correlation, bool IsRead, ReadOnlyMemory<byte> Body)
{
    /// <summary>The span that this is a part of (<see cref="Spans"/>); null: nobody follows the request.</summary>
    public string? Parent { get; init; }

    /// <summary>For a read: the term of the group's replica on the sending node, taken after the read began. Null if
    /// that node has none. It can save the leader a round (<see cref="SharedRounds{TRead}"/>).</summary>
    public TermCheck? SenderTerm { get; init; }
}

/// <summary>To a replica: requests that came together, and whom to answer.</summary>
internal sealed record Requests(IActorRef Origin, IReadOnlyList<ReplicaRequest> Items) : IDeadLetterSuppression;

/// <summary>To the origin of requests: their answers, in no order.</summary>
internal sealed record Replies(IReadOnlyList<RequestReply> Items) : IDeadLetterSuppression;

internal readonly record struct RequestReply(Correlation Correlation, KvReply Reply);

/// <summary>To a replica: what came from its peers in one batch, in order.</summary>
internal sealed record RaftMessages(IReadOnlyList<Message> Items) : IDeadLetterSuppression
{
    /// <summary>Of the messages' entries, those whose way somebody follows.</summary>
    public ImmutableArray<TracedEntry> Traced { get; init; } = [];
}

/// <summary>To a link: the peer as the cluster knows it, and as what alone its replicas are heard.</summary>
internal sealed record ExpectPeer(KnownPeer Known)
{
    /// <summary>Where its links listen; empty: the cluster does not know.</summary>
    public string LinkAddress { get; init; } = "";

    /// <summary>Its address as the meta group has it; empty before the meta group's state is known.</summary>
    public string Address { get; init; } = "";
}

/// <summary>To the node actor: another process runs under this node's name, and <paramref name="Peer"/> speaks with that one.</summary>
internal sealed record NameTaken(NameClaim First, NodeName Peer);

/// <summary>To a link: what this node says of itself from now on.</summary>
internal sealed record IdentityIs(PeerIdentity Identity);

/// <summary>To a link: how this node's disk is. The peer hears at once when it is another.</summary>
internal sealed record DiskIs(DiskReport Disk) : IDeadLetterSuppression;

/// <summary>To a link: groups that this node leads. The peer hears at once of another one.</summary>
internal sealed record LeadsAre(ImmutableArray<GroupLeader> Leads) : IDeadLetterSuppression;

/// <summary>To node actor and region: the link to the peer is down.</summary>
internal sealed record PeerLost(NodeName Node) : IDeadLetterSuppression;
