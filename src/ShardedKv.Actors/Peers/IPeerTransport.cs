using ShardedKv.Actors.Peers.Wire;

namespace ShardedKv.Actors.Peers;

/// <summary>
/// A transport that carries a link's messages to the peer: a connection of the store's own, Akka.Remote, or a path
/// through relays. Only the link's actor may use it.
/// </summary>
internal interface IPeerTransport
{
    /// <summary>
    /// Whether the transport accepts nothing now. The link gets a <see cref="TransportWritable"/> when that ends, and
    /// sends what was queued meanwhile in batches.
    /// </summary>
    bool IsBusy { get; }

    /// <summary>The bytes that the transport accepts now. Heartbeats and votes are sent regardless of it.</summary>
    long FreeCapacity { get; }

    /// <summary>The part of <see cref="FreeCapacity"/> that bulk traffic may use.</summary>
    long FreeBulkCapacity { get; }

    void SendHello(PeerWire.Hello hello);

    /// <param name="bytes">The approximate size of the batch.</param>
    void Send(Batch batch, int bytes);
}
