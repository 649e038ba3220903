using ShardedKv.Actors.Peers.Wire;

namespace ShardedKv.Actors.Peers;

/// <summary>What carries a link's messages to the peer's end: a connection of the store's own, or Akka.Remote. For the link's actor alone.</summary>
internal interface IPeerWay
{
    /// <summary>The way takes nothing now; the link gets a <see cref="WayIsFree"/> once it does. What waits meanwhile joins one batch.</summary>
    bool IsBusy { get; }

    /// <summary>Bytes that it takes now. Heartbeats and votes go whatever it says.</summary>
    long Room { get; }

    /// <summary>The part of <see cref="Room"/> that bulk may use.</summary>
    long BulkRoom { get; }

    void Say(PeerWire.Hello hello);

    /// <param name="bytes">About how many it has.</param>
    void Send(Batch batch, int bytes);
}
