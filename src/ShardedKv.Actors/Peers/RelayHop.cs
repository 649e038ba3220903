using Akka.Event;
using ShardedKv.Actors.Peers.Wire;

namespace ShardedKv.Actors.Peers;

/// <summary>To a link: its peer is the next node on the item's path. It is dropped unless the link is direct.</summary>
internal sealed record RelayHop(LinkItem Item, bool IsFromClient) : IDeadLetterSuppression;
