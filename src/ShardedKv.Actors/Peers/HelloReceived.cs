using Akka.Event;

namespace ShardedKv.Actors.Peers;

/// <summary>
/// Reports a hello that arrived on a connection. The first hello goes to the link that dialed, or to the node actor if
/// the connection is inbound. The connection delivers nothing more until a link admits it.
/// </summary>
internal sealed record HelloReceived(PeerConnection Connection, PeerWire.Hello Hello) : IDeadLetterSuppression;
