namespace ShardedKv.Actors.Peers;

/// <summary>Says which of a peer's messages are accepted, based on its hello.</summary>
internal enum PeerTrust
{
    /// <summary>Nothing is accepted, because the peer has sent no hello or belongs to another history.</summary>
    None = 0,

    /// <summary>
    /// The peer has another data directory or address than the cluster knows. Its node-level messages are accepted, so
    /// that the cluster can admit it again. Its replicas are ignored, because they could vote twice.
    /// </summary>
    NodeMessages = 1,

    All = 2,
}

/// <summary>Derives the trust in a peer by comparing its identity with the cluster's record.</summary>
internal static class PeerTrusts
{
    /// <param name="known">The cluster's record of the peer, or null if it has none yet.</param>
    public static PeerTrust Evaluate(PeerIdentity peer, KnownPeer? known) =>
        known is not null && (known.Incarnation != peer.Incarnation || !known.IsAt(peer.Address))
            ? PeerTrust.NodeMessages
            : PeerTrust.All;
}
