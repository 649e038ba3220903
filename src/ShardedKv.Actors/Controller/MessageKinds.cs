using ShardedKv.Actors.Peers;
using ShardedKv.Engine.Controller;

namespace ShardedKv.Actors.Controller;

/// <summary>Messages about g0, as they go between node actors.</summary>
internal static class MessageKinds
{
    public static PeerMessageKind ToPeer(ClusterMessageKind kind) => kind switch
    {
        ClusterMessageKind.Propose => PeerMessageKind.ProposeMeta,
        ClusterMessageKind.AskState => PeerMessageKind.MetaQuery,
        ClusterMessageKind.State => PeerMessageKind.MetaState,
        ClusterMessageKind.AskConfirmation => PeerMessageKind.ConfirmMeta,
        ClusterMessageKind.Confirmation => PeerMessageKind.MetaConfirmed,
        _ => throw new ArgumentOutOfRangeException(nameof(kind), kind, null),
    };

    /// <returns>Null: it is about something else.</returns>
    public static ClusterMessageKind? FromPeer(PeerMessageKind kind) => kind switch
    {
        PeerMessageKind.ProposeMeta => ClusterMessageKind.Propose,
        PeerMessageKind.MetaQuery => ClusterMessageKind.AskState,
        PeerMessageKind.MetaState => ClusterMessageKind.State,
        PeerMessageKind.ConfirmMeta => ClusterMessageKind.AskConfirmation,
        PeerMessageKind.MetaConfirmed => ClusterMessageKind.Confirmation,
        _ => null,
    };
}
