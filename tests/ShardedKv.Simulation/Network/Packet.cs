using ShardedKv.Core.Configurations;
using ShardedKv.Engine.Replicas;
using ShardedKv.Engine.Routing;
using ShardedKv.Engine.Snapshots;
using ShardedKv.Raft;
using ShardedKv.Raft.Snapshots;

namespace ShardedKv.Simulation.Network;

/// <summary>What travels. Closed; contents that the product encodes travel as its bytes.</summary>
/// <param name="Group">Whose replica is to have it; null: it is for a region, or for a node itself.</param>
internal abstract record Packet(GroupId? Group);

/// <summary>One message between replicas.</summary>
/// <param name="Sender">A receiver takes nothing from another incarnation than the cluster knows: with another directory it has forgotten what the former one promised.</param>
internal sealed record RaftPacket(GroupId To, NodeName From, DirectoryId Sender, byte[] Bytes) : Packet(To);

/// <summary>A region's request to a replica of the group.</summary>
internal sealed record RequestPacket(int Region, Correlation Correlation, GroupId To, bool IsWrite, ReadOnlyMemory<byte> Bytes) : Packet(To)
{
    public SenderTerm? Sender { get; init; }
}

/// <summary>The term of the group's replica on the node that has sent a read.</summary>
/// <param name="Known">For the checks: the newest entry that any replica had applied when the read was sent.</param>
internal sealed record SenderTerm(TermCheck Check, LogIndex Known);

internal sealed record ReplyPacket(Correlation Correlation, byte[] Bytes) : Packet(default(GroupId?));

/// <summary>One step of a snapshot's way between two replicas of the group.</summary>
/// <param name="Node">Of the replica that speaks.</param>
internal sealed record SnapshotPacket(GroupId To, int Node, ReplicaId By, ReplicaId For, SnapshotId Id, SnapshotStep Step) : Packet(To);

/// <summary>One message between the two groups of a hand-off.</summary>
/// <param name="From">The node that an answer goes to.</param>
/// <param name="By">The group of the replica that speaks.</param>
internal sealed record HandOffPacket(int From, GroupId By, GroupId To, byte[] Bytes) : Packet(To);

/// <summary>A read for one replica, whichever it is; one that does not lead asks its leader about a linearizable read.</summary>
/// <param name="Region">Endpoint to answer.</param>
internal sealed record ReadPacket(int Region, long Id, GroupId To, ReadOnlyMemory<byte> Bytes) : Packet(To)
{
    public SenderTerm? Sender { get; init; }
}

/// <param name="Reply">Null: refused.</param>
internal sealed record ReadReplyPacket(long Id, byte[]? Reply) : Packet(default(GroupId?));

/// <summary>One node's part of a round that confirms reads, or its answer.</summary>
internal sealed record TermChecksPacket(int From, long Round, bool IsAnswer, TermCheck[] Checks) : Packet(default(GroupId?));

/// <summary>A message that is not encoded on its way.</summary>
/// <param name="Arrived">Runs at the receiver.</param>
internal sealed record StepPacket(Action Arrived) : Packet(default(GroupId?));
