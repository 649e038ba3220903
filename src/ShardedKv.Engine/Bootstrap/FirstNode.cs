using ShardedKv.Core.Configurations;

namespace ShardedKv.Engine.Bootstrap;

/// <summary>A node that takes part in the gathering of a cluster.</summary>
/// <param name="Address">host:port of its actor system.</param>
internal sealed record FirstNode(NodeName Name, IncarnationId Incarnation, string Address);
