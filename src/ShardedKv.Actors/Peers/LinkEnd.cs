using Google.Protobuf;

namespace ShardedKv.Actors.Peers;

/// <summary>What <see cref="PeerRouting"/> needs of its link's actor.</summary>
/// <param name="OwnHello">What this end says of itself now.</param>
/// <param name="Admit">Takes a relayed hello; false if it is not the peer's.</param>
/// <param name="Deliver">Takes an encoded batch, and the start of the peer's end that has sent it.</param>
/// <param name="Lose">Counts the peer as unreachable.</param>
/// <param name="LookAfter">Has <see cref="PeerRouting.Look"/> called after so long.</param>
internal sealed record LinkEnd(
    Func<PeerWire.Hello> OwnHello,
    Func<PeerWire.Hello, bool> Admit,
    Action<ByteString, ulong> Deliver,
    Action Lose,
    Action<TimeSpan> LookAfter);
