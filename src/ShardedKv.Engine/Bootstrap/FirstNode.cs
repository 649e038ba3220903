using ShardedKv.Core.Configurations;

namespace ShardedKv.Engine.Bootstrap;

/// <summary>Identifies a node during discovery bootstrap (see <see cref="DiscoveryBootstrap"/>).</summary>
/// <param name="Address">The <c>host:port</c> of the node's actor system.</param>
internal sealed record FirstNode(NodeName Name, DirectoryId Incarnation, string Address);
