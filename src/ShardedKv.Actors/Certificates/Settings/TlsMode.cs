namespace ShardedKv.Actors.Certificates;

/// <summary>
/// The steps from no TLS between nodes to TLS alone. Nodes that are one step apart can reach each other.
/// </summary>
/// <remarks>No mode falls back to plaintext after a failed handshake, which would hide a wrong certificate.</remarks>
internal enum TlsMode
{
    /// <summary>The node accepts connections with and without TLS, and connects without it.</summary>
    Accept,

    /// <summary>The node accepts connections with and without TLS, and connects with it.</summary>
    Prefer,

    /// <summary>Every connection uses TLS.</summary>
    Require,
}
