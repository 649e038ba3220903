using Akka.Event;
using ShardedKv.Actors.Peers.Wire;

namespace ShardedKv.Actors.Peers;

/// <summary>
/// Asks a link to forward a relayed item to its peer, which is the next node on the item's path. The item is dropped
/// unless the link is direct.
/// </summary>
internal sealed record RelayHop(LinkItem Item, bool IsFromClient) : IDeadLetterSuppression;
