using ShardedKv.Core.Configurations;
using ShardedKv.Core.Requests;

namespace ShardedKv.Engine.Routing;

/// <summary>Tells the region either to send a request to a node or to answer its client. Effects must be carried out in
/// order.</summary>
/// <param name="Request">The request to send or answer.</param>
/// <param name="Target">The node to send to; null if <paramref name="Reply"/> is set.</param>
/// <param name="Reply">The final reply; null if <paramref name="Target"/> is set.</param>
internal readonly record struct RoutingEffect<TClient>(
    PendingRequest<TClient> Request, NodeName? Target, KvReply? Reply);
