using ShardedKv.Core.Configurations;

namespace ShardedKv.Actors.Peers;

/// <summary>Between the node actors of two nodes, through their link.</summary>
internal sealed record PeerMessage(NodeName Peer, PeerMessageKind Kind, ReadOnlyMemory<byte> Body);

internal enum PeerMessageKind
{
    Bootstrap = 1,
    StatusQuery = 2,
    StatusAnswer = 3,

    /// <summary>state.proto.</summary>
    StateReports = 4,

    /// <summary>One byte that says whether it was passed on (0, 1), then a MetaCommandMessage of the engine's meta.proto.</summary>
    ProposeMeta = 5,

    /// <summary>The version of g0's state that the sender has, 8 bytes, big-endian; 0: none.</summary>
    MetaQuery = 6,

    /// <summary>MetaStateMessage of the engine's meta.proto.</summary>
    MetaState = 7,

    /// <summary>To who leads a group: the group's number, 4 bytes, and the replica that is to lead it, 8 bytes, both big-endian.</summary>
    LeaderMove = 8,

    /// <summary>To a node with a replica of g0: a MetaQuestion, its number and the version that the sender has, 8 bytes each, big-endian.</summary>
    ConfirmMeta = 9,

    /// <summary>The question's number, then a MetaStateMessage of the engine's meta.proto; that is left out when the version asked with is still the newest.</summary>
    MetaConfirmed = 10,

    /// <summary>A call's number (8 bytes, big-endian), its <c>NodeCallKind</c> (1 byte) and its body.</summary>
    Call = 11,

    /// <summary>The call's number, 0 and the answer, or 1 and the reason for a failure in UTF-8.</summary>
    CallAnswer = 12,

    /// <summary>A RenewalMessage of the engine's failover.proto. It and its answer go to the failover actor.</summary>
    Renewal = 13,

    /// <summary>A RenewalAnswerMessage of the engine's failover.proto.</summary>
    RenewalAnswer = 14,

    /// <summary>From a client node to one of the nodes: a <c>ClientLoad</c> as JSON.</summary>
    ClientLoad = 15,
}
