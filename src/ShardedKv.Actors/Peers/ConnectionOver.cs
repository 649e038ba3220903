using Akka.Event;

namespace ShardedKv.Actors.Peers;

/// <summary>To who greeted or let it in: the connection has ended.</summary>
/// <param name="Reason">Null: the other end closed it, or this one.</param>
internal sealed record ConnectionOver(PeerConnection Connection, string? Reason) : IDeadLetterSuppression;
