namespace ShardedKv.Actors.Peers;

/// <summary>What is taken from a peer, by what it says of itself.</summary>
internal enum PeerTrust
{
    /// <summary>It has not said hello, or belongs to another history: nothing is.</summary>
    None = 0,

    /// <summary>It comes with another data directory than the cluster knows, or from an address that nobody knows: only what it says as a node, so that the cluster
    /// can take it in as a new one. As the replicas that it had it could vote twice.</summary>
    NodeMessages = 1,

    All = 2,
}

internal static class PeerTrusts
{
    /// <param name="known">Null: the cluster does not know the node yet.</param>
    public static PeerTrust Judge(PeerIdentity peer, KnownPeer? known) =>
        known is not null && (known.Incarnation != peer.Incarnation || !known.IsAt(peer.Address))
            ? PeerTrust.NodeMessages
            : PeerTrust.All;
}
