using Akka.Event;

namespace ShardedKv.Actors.Peers;

/// <summary>To who greets connections (a link, or the node actor for those that others made): somebody speaks, and is heard further once a link has let it in.</summary>
internal sealed record ConnectionSpeaks(PeerConnection Connection, PeerWire.Hello Hello) : IDeadLetterSuppression;
