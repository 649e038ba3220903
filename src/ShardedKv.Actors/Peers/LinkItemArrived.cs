using Akka.Event;
using ShardedKv.Actors.Peers.Wire;

namespace ShardedKv.Actors.Peers;

/// <summary>To a link: its peer has sent this, directly or through relays.</summary>
internal sealed record LinkItemArrived(LinkItem Item) : IDeadLetterSuppression;
