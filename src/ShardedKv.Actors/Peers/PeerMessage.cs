using ShardedKv.Core.Configurations;

namespace ShardedKv.Actors.Peers;

/// <summary>A message between the node actors of two nodes, which travels over their link.</summary>
/// <param name="Peer">The receiver of an outgoing message, or the sender of an incoming one.</param>
internal sealed record PeerMessage(NodeName Peer, PeerMessageKind Kind, ReadOnlyMemory<byte> Body);

/// <summary>
/// Says what the body of a <see cref="PeerMessage"/> contains. The numbers are part of the wire format.
/// </summary>
internal enum PeerMessageKind
{
    Bootstrap = 1,
    StatusQuery = 2,
    StatusAnswer = 3,

    /// <summary>The body's format is defined in state.proto.</summary>
    StateReports = 4,

    /// <summary>
    /// The body is one byte, which is 1 if the command was forwarded and otherwise 0, and then a MetaCommandMessage of
    /// the engine's meta.proto.
    /// </summary>
    ProposeMeta = 5,

    /// <summary>
    /// The body is the sender's version of the meta group's state (8 bytes, big-endian), or 0 if it has none.
    /// </summary>
    MetaQuery = 6,

    /// <summary>The body is a MetaStateMessage of the engine's meta.proto.</summary>
    MetaState = 7,

    /// <summary>
    /// Asks a group's leader to transfer leadership. The body is the group's number (4 bytes) and the new leader's
    /// replica ID (8 bytes), both big-endian.
    /// </summary>
    LeaderMove = 8,

    /// <summary>
    /// Sends a <c>MetaQuestion</c> to a node with a replica of the meta group. The body is the question's number and
    /// the sender's version of the state (8 bytes each, big-endian).
    /// </summary>
    ConfirmMeta = 9,

    /// <summary>
    /// Answers <see cref="ConfirmMeta"/>. The body is the question's number, and then a MetaStateMessage of the
    /// engine's meta.proto. The state is omitted if the asking node's version is still the newest.
    /// </summary>
    MetaConfirmed = 10,

    /// <summary>A call's number (8 bytes, big-endian), its <c>NodeCallKind</c> (1 byte) and its body.</summary>
    Call = 11,

    /// <summary>
    /// The body is the call's number, followed by 0 and the result, or by 1 and an error message in UTF-8.
    /// </summary>
    CallAnswer = 12,

    /// <summary>A RenewalMessage of the engine's failover.proto. It and its answer go to the failover actor.</summary>
    Renewal = 13,

    /// <summary>A RenewalAnswerMessage of the engine's failover.proto.</summary>
    RenewalAnswer = 14,

    /// <summary>From a client node to one of the nodes: a <c>ClientLoad</c> as JSON.</summary>
    ClientLoad = 15,
}
