using Akka.Event;
using ShardedKv.Actors.Peers.Wire;

namespace ShardedKv.Actors.Peers;

/// <summary>Gives a link an item that its peer has sent, directly or through relays.</summary>
internal sealed record LinkItemArrived(LinkItem Item) : IDeadLetterSuppression;
