using ShardedKv.Actors.Messages;
using ShardedKv.Core.Configurations;
using ShardedKv.Engine.HandOff;
using ShardedKv.Engine.Drivers;

namespace ShardedKv.Actors.HandOff;

/// <summary>A replica to its node actor: send this to another group, on that node. Its sender is whom a replica of this node answers.</summary>
/// <param name="Question">What is sent, for the answer that it has not left.</param>
internal sealed record SendHandOffTo(NodeName Node, HandOffEnvelope Sent, HandOffMessage Question);

/// <summary>Answers <see cref="SendHandOffTo"/>: that node is not there, or it is this one and has no replica of the group.</summary>
internal sealed record HandOffNotSent(HandOffMessage Question);

/// <summary>The applier to its replica: what became of a command that the replica itself proposed.</summary>
internal sealed record HandOffApplied(ProposalTag Tag, HandOffReply Reply);

/// <summary>To the replica: another group's question was read beside it.</summary>
/// <param name="Answer">What has left, with only the key of its last row; null: it could not be read.</param>
internal sealed record ShardRead(HandOffMessage? Answer);
