using Akka.Event;

namespace ShardedKv.Actors.Peers;

/// <summary>
/// Tells the link that admitted a connection, or else the actor that awaited its hello, that the connection has ended.
/// </summary>
/// <param name="Reason">The protocol error, or null if the connection was closed or broke.</param>
internal sealed record PeerConnectionClosed(PeerConnection Connection, string? Reason) : IDeadLetterSuppression;
